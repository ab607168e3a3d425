package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A checker while it is read; null where nothing was written. */
public final class CheckerBuilder {
  public enum Kind {
    TCP("TCP_CHECK"),
    HTTP("HTTP_GET"),
    SSL("SSL_GET"),
    MISC("MISC_CHECK"),
    SMTP("SMTP_CHECK"),
    DNS("DNS_CHECK"),
    UDP("UDP_CHECK"),
    PING("PING_CHECK"),
    FILE("FILE_CHECK"),
    BFD("BFD_CHECK"),
    MYSQL(Checker.Application.MYSQL),
    POSTGRESQL(Checker.Application.POSTGRESQL),
    REDIS(Checker.Application.REDIS),
    LDAP(Checker.Application.LDAP),
    MEMCACHED(Checker.Application.MEMCACHED),
    SSH(Checker.Application.SSH),
    GRPC(Checker.Application.GRPC);

    public final String keyword;

    /** The application; null: none, it is a check of keepalived's. */
    final Checker.@Nullable Application application;

    Kind(String keyword) {
      this.keyword = keyword;
      this.application = null;
    }

    Kind(Checker.Application application) {
      this.keyword = application.keyword();
      this.application = application;
    }
  }

  /** A {@code url} block. */
  static final class UrlBuilder {
    final TextSpan at;
    @Nullable String path;
    @Nullable String digest;
    final BitSet statusCodes = new BitSet();
    @Nullable String virtualHost;
    @Nullable String regex;
    final List<String> regexOptions = new ArrayList<>();
    boolean regexNoMatch;
    int regexMinOffset;
    int regexMaxOffset = Integer.MAX_VALUE;
    boolean tlsCompliant;
    String method = "GET";
    final List<String> headers = new ArrayList<>();
    @Nullable String body;
    @Nullable String contains;
    Checker.@Nullable JsonMatch json;
    int redirects;

    UrlBuilder(TextSpan at) {
      this.at = at;
    }
  }

  final Kind kind;
  final TextSpan at;
  @Nullable InetAddress connectAddress;
  @Nullable Integer connectPort;
  @Nullable InetAddress bindAddress;
  int bindPort;
  @Nullable String bindInterface;
  int fwmark;
  @Nullable Boolean logAllFailures;
  @Nullable CheckSettings checkSettings;
  @Nullable Boolean throughVip;
  boolean halfOpen;
  boolean anyAnswer;
  boolean advisory;
  private @Nullable Details details;

  public CheckerBuilder(Kind kind, TextSpan at) {
    this.kind = kind;
    this.at = at;
  }

  /** The check of {@code auto_check}, a TCP_CHECK or a UDP_CHECK; null: the default is not used. */
  public static @Nullable CheckerBuilder automatic(
      Kind kind, Object server, TextSpan at, Context context) {
    var check = new CheckerBuilder(kind, at);
    check.halfOpen = kind == Kind.TCP;
    check.advisory = kind == Kind.UDP;
    String block = check.halfOpen ? "{\nhalf_open\n}" : "{\nadvisory\n}";
    return context.useDefault(server, kind.keyword, block) ? check : null;
  }

  /**
   * The check of a program that has none. Refusals must last for 1.1 s, so that a restart of a
   * second passes; three time-outs and the pauses stay below 3.5 s.
   */
  public static CheckerBuilder ofProgram(int port, Object program, TextSpan at, Context context) {
    var check = new CheckerBuilder(Kind.TCP, at);
    check.connectPort = port;
    check.anyAnswer = true;
    CheckSettings settings = check.checkSettings();
    settings.delayLoop = Duration.ofMillis(250);
    settings.connectTimeout = Duration.ofMillis(700);
    settings.retry = 2;
    settings.delayBeforeRetry = Duration.ofMillis(550);
    // A program that is killed closes the connection, too.
    settings.rise = 2;
    context
        .reader()
        .expanded()
        .addDefault(
            program,
            String.join(
                "\n",
                "TCP_CHECK {",
                "connect_port " + port,
                "any_answer",
                "delay_loop " + settings.delayLoop.toMillis() / 1e3,
                "connect_timeout " + settings.connectTimeout.toMillis() / 1e3,
                "retry " + settings.retry,
                "delay_before_retry " + settings.delayBeforeRetry.toMillis() / 1e3,
                "rise " + settings.rise,
                "}"));
    return check;
  }

  /** Options that its servers may give, too; made when the first one is written. */
  CheckSettings checkSettings() {
    if (checkSettings == null) {
      checkSettings = new CheckSettings();
    }
    return checkSettings;
  }

  /**
   * Whether it runs no script, follows nothing that is defined elsewhere, and asks for no remark
   * that is made once a load.
   */
  public boolean standsAlone() {
    return switch (kind) {
      case MISC, FILE, BFD -> false;
      case MYSQL -> details().user != null;
      case TCP, HTTP, SSL, SMTP, DNS, UDP, PING, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC ->
          true;
    };
  }

  /** Settings that most checks do not have. */
  Details details() {
    if (details == null) {
      details = new Details();
    }
    return details;
  }

  /** The settings of checks other than TCP_CHECK: made when first asked for, TCP_CHECK is many. */
  static final class Details {
    boolean sni;
    boolean fastRecovery;
    Checker.HttpVersion httpVersion = Checker.HttpVersion.HTTP_1_0;
    final List<UrlBuilder> urls = new ArrayList<>();
    @Nullable String sniName;
    boolean tlsCompliant;
    boolean verify;
    String heloName = "smtpchecker.keepalived.org";
    final List<CheckerBuilder> hosts = new ArrayList<>();
    String dnsType = "SOA";
    String dnsName = ".";
    Checker.@Nullable Bytes payload;
    boolean requireReply;
    Checker.@Nullable Bytes reply;
    int minReplyLength;
    int maxReplyLength = 255;
    @Nullable Word trackFile;
    @Nullable Integer weight;
    boolean reverse;
    @Nullable Word bfd;
    boolean userFaulty;
    @Nullable ScriptCommand miscPath;
    @Nullable Duration miscTimeout;
    boolean miscDynamic;
    @Nullable ScriptUser miscUser;
    boolean tls;
    @Nullable String serverName;
    @Nullable String user;
    @Nullable String password;
    @Nullable String name;
  }
}
