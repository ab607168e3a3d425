package dev.sluice.check.protocol;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.linux.LosslessUtf8;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The health check of a Redis server (RESP2). It sends PING, and passes on PONG. A server that is
 * loading its data set, has lost its master, or requires a password responds with an error, which
 * fails the check.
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

  private void command(String... arguments) {
    var text = new StringBuilder("*").append(arguments.length).append("\r\n");
    for (String argument : arguments) {
      text.append('$').append(LosslessUtf8.bytes(argument).length);
      text.append("\r\n").append(argument).append("\r\n");
    }
    send(text.toString());
  }

  @Override
  protected void parse(ByteBuffer all) {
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

  /**
   * Masks the password in a response, because Redis echoes the arguments of an unknown command,
   * such as a renamed AUTH.
   */
  private String quoted(String answer) {
    return abbreviate(
        password == null || password.isEmpty() ? answer : answer.replace(password, Secrecy.MASK));
  }

  @Override
  public String describeExpected() {
    return authenticating ? "answer to AUTH" : "answer to PING";
  }
}
