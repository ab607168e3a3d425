package dev.sluice.check.protocol;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.linux.ByteText;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Redis (RESP2): PING is answered by PONG. A server that loads its data set or has lost its master
 * answers with an error, as does one that requires a password.
 *
 * <pre>
 *   with a password:  AUTH --+OK--> PING --+PONG--> passed
 *   without:                        PING --+PONG--> passed
 * </pre>
 */
public final class RedisConversation extends BufferedConversation {
  private final @Nullable String user;
  private final @Nullable String password;
  private boolean authenticating;

  public RedisConversation(@Nullable String user, @Nullable String password) {
    this.user = user;
    this.password = password;
  }

  @Override
  public void begin() {
    if (password == null) {
      command("PING");
    } else if (user == null) {
      command("AUTH", password);
    } else {
      command("AUTH", user, password);
    }
    authenticating = password != null;
  }

  private void command(String... words) {
    var text = new StringBuilder("*").append(words.length).append("\r\n");
    for (String word : words) {
      text.append('$').append(ByteText.bytes(word).length);
      text.append("\r\n").append(word).append("\r\n");
    }
    say(text.toString());
  }

  @Override
  protected void hear(ByteBuffer all) {
    String line = line(all);
    if (line == null) {
      return;
    }
    if (authenticating && line.equals("+OK")) {
      authenticating = false;
      command("PING");
    } else if (!authenticating && line.equals("+PONG")) {
      pass("PONG");
    } else if (line.startsWith("-")) {
      fail("Redis says '" + quoted(line.substring(1)) + "'");
    } else {
      fail("not a Redis answer: '" + quoted(line) + "'");
    }
  }

  /** Redis repeats the arguments of a command that it does not know, such as a renamed AUTH. */
  private String quoted(String answer) {
    return shown(
        password == null || password.isEmpty() ? answer : answer.replace(password, Secrecy.MASK));
  }

  @Override
  public String awaited() {
    return authenticating ? "answer to AUTH" : "answer to PING";
  }
}
