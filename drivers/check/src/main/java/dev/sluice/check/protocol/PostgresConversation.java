package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL's start-up (protocol 3.0). The check never gives a password: a server that asks for
 * one accepts connections, and the check asks no more.
 *
 * <pre>
 *   STARTUP --R, wants a password-->              passed
 *           --R, let in--> Z --> (sends X) closed passed
 *           --E--> without a configured user an error about the user, the database or the way of asking passes, as with pg_isready: the server serves others. An error about the server fails (57P03 starting up, 53300 too many connections)
 * </pre>
 */
public final class PostgresConversation extends BufferedConversation {
  private static final int PROTOCOL_3 = 3 << 16;

  /** Messages of PgBouncer when it is full, stops, or finds no server behind it. */
  private static final Pattern BOUNCER_UNABLE =
      Pattern.compile("no more connections|shut|server (down|login|conn)|connect failed");

  private final String user;
  private final @Nullable String database;
  private final boolean guest;
  private boolean leaving;

  /**
   * Creates a client.
   *
   * @param user null: a name that need not exist
   * @param database null: the server's choice, the one named as the user
   */
  public PostgresConversation(@Nullable String user, @Nullable String database) {
    this.user = user == null ? "sluice" : user;
    this.database = database;
    this.guest = user == null;
  }

  @Override
  public void begin() {
    var words = new ByteArrayOutputStream();
    word(words, "user");
    word(words, user);
    if (database != null) {
      word(words, "database");
      word(words, database);
    }
    words.write(0);
    ByteBuffer all = ByteBuffer.allocate(8 + words.size());
    all.putInt(all.capacity()).putInt(PROTOCOL_3).put(words.toByteArray());
    say(all.array());
  }

  private static void word(ByteArrayOutputStream to, String text) {
    to.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    to.write(0);
  }

  @Override
  protected void hear(ByteBuffer all) {
    if (all.remaining() < 5) {
      return;
    }
    char type = (char) (all.get(all.position()) & 0xff);
    int length = all.getInt(all.position() + 1);
    if (length < 4 || length > MAX_ANSWER || "RESKZNv".indexOf(type) < 0) {
      fail("not a PostgreSQL answer");
      return;
    }
    if (all.remaining() < 1 + length) {
      return;
    }
    ByteBuffer body = all.slice(all.position() + 5, length - 4);
    all.position(all.position() + 1 + length);
    switch (type) {
      case 'R' -> {
        if (length >= 8 && body.getInt() != 0) {
          pass("asks for a password");
        }
      }
      case 'E' -> refused(body);
      case 'Z' -> {
        leaving = true;
        say(new byte[] {'X', 0, 0, 0, 4});
      }
      default -> {} // parameters, notices, the cancellation key
    }
  }

  private void refused(ByteBuffer fields) {
    String code = "";
    String message = "";
    for (String field : StandardCharsets.UTF_8.decode(fields).toString().split("\0", -1)) {
      if (field.startsWith("C")) {
        code = field.substring(1);
      } else if (field.startsWith("M")) {
        message = field.substring(1);
      }
    }
    String text = shown(code + " " + message);
    if (guest && !unable(code, message)) {
      pass("is up, but refuses the user " + user + ": " + text);
    } else {
      fail("PostgreSQL says " + text);
    }
  }

  /**
   * Whether the server says that it cannot serve. PgBouncer uses the code 08P01 for nearly every
   * refusal, so its text decides.
   */
  private static boolean unable(String code, String message) {
    return switch (code.length() == 5 ? code.substring(0, 2) : "") {
      case "08" -> BOUNCER_UNABLE.matcher(message).find();
      case "0A", "22", "28", "3D", "42" -> false;
      default -> true; // 53: no resources, 57: starting or stopping, 58 and XX: faults
    };
  }

  @Override
  public @Nullable AnswerVerdict late() {
    return leaving ? hungUp() : null;
  }

  @Override
  protected AnswerVerdict hungUp() {
    return leaving ? new AnswerVerdict(true, "lets " + user + " in") : super.hungUp();
  }

  @Override
  public String awaited() {
    return leaving ? "end of the connection" : "answer to the start-up";
  }
}
