package dev.sluice.check.protocol;

import dev.sluice.check.conversation.ResponseEvaluation;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The health check of a PostgreSQL server, which sends the startup message of protocol 3.0. The
 * check never sends a password, because a server that asks for one evidently accepts connections.
 *
 * <pre>
 *   R (authentication), requests a password    passes
 *   R (authentication OK), then Z (ready)      sends X (terminate), and passes on close
 *   E (error)                                  fails, except as described below
 * </pre>
 *
 * <p>Without a configured user, an error about the user, the database or the request passes, as
 * with pg_isready, because the server still serves others. An error about the server itself always
 * fails, such as 57P03 (starting up) or 53300 (too many connections).
 */
public final class PostgresConversation extends DatabaseConversation {
  private static final int SSL_REQUEST = 80877103;
  private static final int PROTOCOL_3 = 3 << 16;

  /** Matches the messages of a PgBouncer that is full, is stopping, or cannot reach its server. */
  private static final Pattern PGBOUNCER_UNAVAILABLE =
      Pattern.compile("no more connections|shut|server (down|login|conn)|connect failed");

  private final String user;
  private final @Nullable String database;
  private final boolean guest;
  private boolean leaving;
  private boolean requestsTls;

  /**
   * Creates a client.
   *
   * @param user the user that must be accepted, or null to use a name that need not exist
   * @param database the database, or null for the server's default, which is named after the user
   */
  public PostgresConversation(@Nullable String user, @Nullable String database) {
    this.user = user == null ? "sluice" : user;
    this.database = database;
    this.guest = user == null;
  }

  /** Makes the client ask for TLS first. If the server has none, the login goes on without. */
  public PostgresConversation preferringTls() {
    requestsTls = true;
    return this;
  }

  @Override
  public void begin() {
    if (requestsTls) {
      send(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
    } else {
      sendStartup();
    }
  }

  private void sendStartup() {
    var parameters = new ByteArrayOutputStream();
    writeString(parameters, "user");
    writeString(parameters, user);
    if (database != null) {
      writeString(parameters, "database");
      writeString(parameters, database);
    }
    parameters.write(0);
    ByteBuffer all = ByteBuffer.allocate(8 + parameters.size());
    all.putInt(all.capacity()).putInt(PROTOCOL_3).put(parameters.toByteArray());
    send(all.array());
  }

  private static void writeString(ByteArrayOutputStream to, String text) {
    to.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    to.write(0);
  }

  @Override
  protected void parse(ByteBuffer all) {
    if (requestsTls && all.get(all.position()) != 'E') {
      onTlsResponse(all);
      return;
    }
    if (all.remaining() < 5) {
      return;
    }
    char type = (char) (all.get(all.position()) & 0xff);
    int length = all.getInt(all.position() + 1);
    if (length < 4 || length > MAX_RESPONSE_BYTES || "RESKZNv".indexOf(type) < 0) {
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
      case 'E' -> onErrorResponse(body);
      case 'Z' -> {
        leaving = true;
        send(new byte[] {'X', 0, 0, 0, 4});
      }
      default -> {} // Parameters, notices and the cancellation key are ignored.
    }
  }

  private void onTlsResponse(ByteBuffer all) {
    requestsTls = false;
    byte response = all.get();
    if (response == 'N') {
      sendStartup();
    } else if (response == 'S' && !all.hasRemaining()) {
      switchToTls(new PostgresConversation(guest ? null : user, database));
    } else {
      fail("not a PostgreSQL answer");
    }
  }

  private void onErrorResponse(ByteBuffer fields) {
    String code = "";
    String message = "";
    for (String field : StandardCharsets.UTF_8.decode(fields).toString().split("\0", -1)) {
      if (field.startsWith("C")) {
        code = field.substring(1);
      } else if (field.startsWith("M")) {
        message = field.substring(1);
      }
    }
    String text = abbreviate(code + " " + message);
    if (guest && !isServerUnavailable(code, message)) {
      pass("is up, but refuses the user " + user + ": " + text);
    } else if (code.equals("28000") || message.contains("SSL required")) {
      // pg_hba.conf has no line for this connection, or PgBouncer requires TLS.
      failUnlessTlsHelps("PostgreSQL says " + text);
    } else {
      fail("PostgreSQL says " + text);
    }
  }

  /**
   * Returns whether an error, given by its SQLSTATE, means that the server cannot serve anybody.
   * PgBouncer uses the code 08P01 for nearly every refusal, so its message decides.
   */
  private static boolean isServerUnavailable(String code, String message) {
    return switch (code.length() == 5 ? code.substring(0, 2) : "") {
      case "08" -> PGBOUNCER_UNAVAILABLE.matcher(message).find();
      case "0A", "22", "28", "3D", "42" -> false;
      // For example, class 53 (no resources), 57 (starting or stopping), 58 and XX (faults).
      default -> true;
    };
  }

  @Override
  public @Nullable ResponseEvaluation resultOnTimeout() {
    return leaving ? resultOnClose() : null;
  }

  @Override
  protected ResponseEvaluation resultOnClose() {
    return leaving ? new ResponseEvaluation(true, "lets " + user + " in") : super.resultOnClose();
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return leaving ? resultOnClose() : null;
  }

  @Override
  public String describeExpected() {
    return leaving ? "end of the connection" : "answer to the start-up";
  }
}
