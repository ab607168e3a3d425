package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * MySQL's and MariaDB's log-in (protocol 10), without a password. A client that only reads the
 * greeting is an interrupted connection to them: it is logged, and after {@code max_connect_errors}
 * of them the server locks this machine out. So every check goes through the log-in, and leaves
 * with COM_QUIT. Without a configured user it logs in as {@link #GUEST}, which need not exist: a
 * server that refuses it serves others. MariaDB treats an unknown user like some existing account,
 * with its method of authentication and its blocks ({@code find_mpvio_user}).
 *
 * <pre>
 *   GREETING --protocol 10--> (sends the log-in) LOGIN --OK--> (says COM_QUIT) LEAVING --closed--> passed
 *                                                      --other method--> (empty password) LOGIN
 *                                                      --refused--> a guest: passed; else: failed
 *   any      --error packet--> failed
 * </pre>
 */
public final class MysqlConversation extends BufferedConversation {
  /** The user when none is configured. */
  static final String GUEST = "sluice";

  private static final int LONG_PASSWORD = 1;
  private static final int PROTOCOL_41 = 0x200;
  private static final int SECURE_CONNECTION = 0x8000;
  private static final int PLUGIN_AUTH = 0x80000;
  private static final int UTF8 = 33;
  private static final String NATIVE = "mysql_native_password";
  private static final byte[] QUIT = {1, 0, 0, 0, 1};

  /** Limit of changes of the authentication method: MariaDB tries all that an account has. */
  private static final int MAX_SWITCHES = 16;

  /**
   * The account has had too many wrong passwords (ER_USER_IS_BLOCKED). MariaDB counts such an
   * answer for {@code max_connect_errors}, whatever we do.
   */
  private static final int USER_BLOCKED = 4150;

  /** Whether an error concerns the user or this machine, not the server. */
  private static boolean personal(int code) {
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

  private enum At {
    GREETING("greeting"),
    LOGIN("answer to the login"),
    LEAVING("end of the connection");

    final String awaited;

    At(String awaited) {
      this.awaited = awaited;
    }
  }

  private final String user;
  private final boolean guest;
  private String version = "";
  private At at = At.GREETING;
  private int switches;

  /**
   * Creates a client.
   *
   * @param user null: none that must exist
   */
  public MysqlConversation(@Nullable String user) {
    this.user = user == null ? GUEST : user;
    this.guest = user == null;
  }

  @Override
  public void begin() {}

  @Override
  protected void hear(ByteBuffer all) {
    if (all.remaining() < 5) {
      return;
    }
    int from = all.position();
    int length =
        (all.get(from) & 0xff)
            | ((all.get(from + 1) & 0xff) << 8)
            | ((all.get(from + 2) & 0xff) << 16);
    int sequence = all.get(from + 3) & 0xff;
    if (length == 0 || length > MAX_ANSWER) {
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
      refused(body);
      return;
    }
    switch (at) {
      case GREETING -> greeting(first, body, sequence);
      case LOGIN -> answer(first, body, sequence);
      case LEAVING -> {} // whatever it has to add
    }
  }

  private void greeting(int protocol, ByteBuffer body, int sequence) {
    if (protocol != 10) {
      fail("not a MySQL greeting");
      return;
    }
    version = shown(text(body));
    at = At.LOGIN;
    var login = new ByteArrayOutputStream();
    ByteBuffer head = ByteBuffer.allocate(32).order(java.nio.ByteOrder.LITTLE_ENDIAN);
    head.putInt(LONG_PASSWORD | PROTOCOL_41 | SECURE_CONNECTION | PLUGIN_AUTH);
    head.putInt(1 << 24).put((byte) UTF8);
    login.writeBytes(head.array());
    login.writeBytes(user.getBytes(StandardCharsets.UTF_8));
    login.write(0);
    login.write(0); // no password
    login.writeBytes(NATIVE.getBytes(StandardCharsets.US_ASCII));
    login.write(0);
    packet(sequence + 1, login.toByteArray());
  }

  private void answer(int first, ByteBuffer body, int sequence) {
    if (first == 0) {
      at = At.LEAVING;
      say(QUIT);
    } else if (first == 0xfe && ++switches <= MAX_SWITCHES) {
      packet(sequence + 1, new byte[emptyPassword(text(body))]);
    } else if (first != 1) {
      fail("not an answer to a login");
    }
  }

  /**
   * Number of zeros that mean "no password" with another method. Ed25519 requires a signature: a
   * wrong one is a wrong password, but an answer of another length is a broken connection, and
   * counts for {@code max_connect_errors}.
   */
  private static int emptyPassword(String method) {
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
    say(all);
  }

  private void refused(ByteBuffer body) {
    int code = body.remaining() < 2 ? 0 : (body.get() & 0xff) | ((body.get() & 0xff) << 8);
    String text = StandardCharsets.UTF_8.decode(body).toString();
    // From protocol 4.1 on: #SQLSTATE before the text.
    String message = text.startsWith("#") && text.length() >= 6 ? text.substring(6) : text;
    if (guest && personal(code)) {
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
              + shown(message)
              + remedy);
    } else {
      fail("MySQL says " + code + " " + shown(message));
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
  protected AnswerVerdict hungUp() {
    return at == At.LEAVING
        ? new AnswerVerdict(true, "MySQL " + version + " lets " + user + " in")
        : super.hungUp();
  }

  /**
   * Plugins that delay failed log-ins keep a guest waiting, too: silence after the greeting is no
   * failure.
   */
  @Override
  public @Nullable AnswerVerdict late() {
    return switch (at) {
      case GREETING -> null;
      case LOGIN -> guest ? new AnswerVerdict(true, "MySQL " + version + " greets") : null;
      case LEAVING -> hungUp();
    };
  }

  @Override
  public String awaited() {
    return at.awaited;
  }
}
