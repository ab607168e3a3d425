package dev.sluice.check.protocol;

import dev.sluice.check.conversation.ResponseEvaluation;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The health check of a MySQL or MariaDB server (protocol 10), which logs in without a password.
 *
 * <p>Reading only the greeting is not an option. The server logs that as an interrupted connection,
 * and blocks this host after {@code max_connect_errors} of them. Every check therefore completes
 * the login, and leaves with COM_QUIT.
 *
 * <p>Without a configured user, the check logs in as {@link #GUEST}. That user need not exist,
 * because a server that refuses it still serves others. MariaDB treats an unknown user like some
 * existing account, with that account's authentication method and blocks ({@code find_mpvio_user}).
 *
 * <pre>
 *   GREETING  protocol 10         sends the login, inside TLS if both sides want it; LOGIN
 *   LOGIN     OK                  sends COM_QUIT; LEAVING
 *   LOGIN     another method      sends an empty password; LOGIN
 *   LEAVING   connection closed   passes
 *   any       error packet        fails, unless it merely refuses the guest or this host
 * </pre>
 */
public final class MysqlConversation extends DatabaseConversation {
  /** The user name if none is configured. Such a check is called a guest. */
  static final String GUEST = "sluice";

  private static final int LONG_PASSWORD = 1;
  private static final int PROTOCOL_41 = 0x200;
  private static final int SSL = 0x800;
  private static final int SECURE_CONNECTION = 0x8000;
  private static final int PLUGIN_AUTH = 0x80000;
  private static final int UTF8 = 33;
  private static final String NATIVE = "mysql_native_password";
  private static final byte[] QUIT = {1, 0, 0, 0, 1};

  /**
   * Limits the switches of the authentication method. MariaDB tries every method that an account
   * has.
   */
  private static final int MAX_SWITCHES = 16;

  /**
   * The error ER_USER_IS_BLOCKED, for an account with too many wrong passwords. MariaDB counts such
   * a login toward {@code max_connect_errors}, whatever the client does.
   */
  private static final int USER_BLOCKED = 4150;

  /**
   * Returns whether a MySQL error code rejects only this user or this host, such as 1045 (access
   * denied) or 1129 (host blocked). The server itself then works.
   */
  private static boolean isClientSpecific(int code) {
    return switch (code) {
      case 1044,
          1045,
          1129,
          1130,
          1227,
          1251,
          1275,
          1524,
          1698,
          1820,
          1862,
          3118,
          3159,
          3955,
          USER_BLOCKED,
          4151 ->
          true;
      default -> false;
    };
  }

  private enum Stage {
    GREETING("greeting"),
    LOGIN("answer to the login"),
    LEAVING("end of the connection");

    final String awaited;

    Stage(String awaited) {
      this.awaited = awaited;
    }
  }

  private final String user;
  private final boolean guest;
  private String version = "";
  private Stage stage = Stage.GREETING;
  private int switches;
  private boolean prefersTls;
  private boolean serverHasTls;

  /** Whether this is the part of a login that runs inside TLS, after the greeting. */
  private boolean encrypted;

  /**
   * Creates a client.
   *
   * @param user the user that must be able to log in, or null to log in as a guest that need not
   *     exist
   */
  public MysqlConversation(@Nullable String user) {
    this.user = user == null ? GUEST : user;
    this.guest = user == null;
  }

  /** Makes the client switch to TLS if the server offers it. */
  public MysqlConversation preferringTls() {
    prefersTls = true;
    return this;
  }

  @Override
  public void begin() {
    if (encrypted) {
      sendLogin(2); // The greeting and the request for TLS were the packets 0 and 1.
    }
  }

  @Override
  protected void parse(ByteBuffer all) {
    if (all.remaining() < 5) {
      return;
    }
    int from = all.position();
    int length =
        (all.get(from) & 0xff)
            | ((all.get(from + 1) & 0xff) << 8)
            | ((all.get(from + 2) & 0xff) << 16);
    int sequence = all.get(from + 3) & 0xff;
    if (length == 0 || length > MAX_RESPONSE_BYTES) {
      fail("not a MySQL packet");
      return;
    }
    if (all.remaining() < 4 + length) {
      return;
    }
    ByteBuffer body = all.slice(from + 4, length);
    all.position(from + 4 + length);
    int first = body.get() & 0xff;
    if (first == 0xff) {
      onErrorPacket(body);
      return;
    }
    switch (stage) {
      case GREETING -> greeting(first, body, sequence);
      case LOGIN -> onLoginResponse(first, body, sequence);
      case LEAVING -> {} // Packets after COM_QUIT are ignored.
    }
  }

  private void greeting(int protocol, ByteBuffer body, int sequence) {
    if (protocol != 10) {
      fail("not a MySQL greeting");
      return;
    }
    version = abbreviate(text(body));
    // The connection's ID, eight bytes of the challenge and a filler precede the capabilities.
    int capabilities = body.position() + 13;
    serverHasTls = body.limit() > capabilities + 1 && (body.get(capabilities + 1) << 8 & SSL) != 0;
    if (prefersTls && serverHasTls) {
      packet(sequence + 1, loginHead(true));
      var rest = new MysqlConversation(guest ? null : user);
      rest.version = version;
      rest.encrypted = true;
      switchToTls(rest);
    } else {
      sendLogin(sequence + 1);
    }
  }

  /** Returns the fixed part of the login packet, which alone is the request for TLS. */
  private static byte[] loginHead(boolean tls) {
    ByteBuffer head = ByteBuffer.allocate(32).order(java.nio.ByteOrder.LITTLE_ENDIAN);
    head.putInt(LONG_PASSWORD | PROTOCOL_41 | SECURE_CONNECTION | PLUGIN_AUTH | (tls ? SSL : 0));
    return head.putInt(1 << 24).put((byte) UTF8).array();
  }

  private void sendLogin(int sequence) {
    stage = Stage.LOGIN;
    var login = new ByteArrayOutputStream();
    login.writeBytes(loginHead(encrypted));
    login.writeBytes(user.getBytes(StandardCharsets.UTF_8));
    login.write(0);
    login.write(0); // The password has length 0.
    login.writeBytes(NATIVE.getBytes(StandardCharsets.US_ASCII));
    login.write(0);
    packet(sequence, login.toByteArray());
  }

  private void onLoginResponse(int first, ByteBuffer body, int sequence) {
    if (first == 0) {
      stage = Stage.LEAVING;
      send(QUIT);
    } else if (first == 0xfe && ++switches <= MAX_SWITCHES) {
      packet(sequence + 1, new byte[emptyPasswordLength(text(body))]);
    } else if (first != 1) {
      fail("not an answer to a login");
    }
  }

  /**
   * Returns the number of zero bytes that mean "no password" for an authentication method. Ed25519
   * requires a 64-byte signature. A wrong signature is merely a wrong password, but another length
   * is a broken connection, which counts toward {@code max_connect_errors}.
   */
  private static int emptyPasswordLength(String method) {
    return switch (method) {
      case NATIVE -> 0;
      case "client_ed25519" -> 64;
      default -> 1;
    };
  }

  private void packet(int sequence, byte[] body) {
    byte[] all = new byte[4 + body.length];
    all[0] = (byte) body.length;
    all[1] = (byte) (body.length >> 8);
    all[3] = (byte) sequence;
    System.arraycopy(body, 0, all, 4, body.length);
    send(all);
  }

  private void onErrorPacket(ByteBuffer body) {
    int code = body.remaining() < 2 ? 0 : (body.get() & 0xff) | ((body.get() & 0xff) << 8);
    String text = StandardCharsets.UTF_8.decode(body).toString();
    // Since protocol 4.1, '#' and a five-character SQLSTATE precede the text.
    String message = text.startsWith("#") && text.length() >= 6 ? text.substring(6) : text;
    if (guest && isClientSpecific(code)) {
      String what = version.isEmpty() ? "MySQL" : "MySQL " + version;
      String remedy =
          code == USER_BLOCKED
              ? "; CREATE USER " + user + ", or it will lock this machine out"
              : "";
      pass(
          what
              + " is up, but refuses the user "
              + user
              + ": "
              + code
              + " "
              + abbreviate(message)
              + remedy);
    } else if (serverHasTls && (code == 3159 || code == 1045 || code == 1698)) {
      // require_secure_transport has the error 3159, but REQUIRE SSL merely denies access.
      failUnlessTlsHelps("MySQL says " + code + " " + abbreviate(message));
    } else {
      fail("MySQL says " + code + " " + abbreviate(message));
    }
  }

  private static String text(ByteBuffer body) {
    var text = new StringBuilder();
    while (body.hasRemaining()) {
      byte b = body.get();
      if (b == 0) {
        break;
      }
      text.append((char) (b & 0xff));
    }
    return text.toString();
  }

  @Override
  protected ResponseEvaluation resultOnClose() {
    return stage == Stage.LEAVING
        ? new ResponseEvaluation(true, "MySQL " + version + " lets " + user + " in")
        : super.resultOnClose();
  }

  /** Passes a guest that times out after the greeting, because some plugins delay failed logins. */
  @Override
  public @Nullable ResponseEvaluation resultOnTimeout() {
    return switch (stage) {
      case GREETING -> null;
      case LOGIN -> guest ? new ResponseEvaluation(true, "MySQL " + version + " greets") : null;
      case LEAVING -> resultOnClose();
    };
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return stage == Stage.LEAVING ? resultOnClose() : null;
  }

  @Override
  public String describeExpected() {
    return stage.awaited;
  }
}
