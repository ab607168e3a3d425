package dev.sluice.config.read.check;

import static dev.sluice.config.read.global.ProcessKeywords.CHECKER_LOG_ALL_FAILURES;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.Regex;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.read.check.CheckerBuilder.UrlBuilder;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.service.RealServerBuilder;
import dev.sluice.config.read.service.VirtualServerBuilder;
import dev.sluice.config.read.service.VirtualServerGroups;
import dev.sluice.config.read.track.BfdBuilder;
import dev.sluice.config.read.track.TrackFileBuilder;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Pcre2;
import dev.sluice.linux.Suggestion;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checkers after reading: what they inherit, what they lack. */
public final class CheckerCompletion {
  private final ConfigurationBuilder config;
  private final Context context;
  private final Diagnostics diagnostics;
  private final Scripts scripts;

  /** Places of a through_vip that cannot work: one message each. */
  private final Set<TextSpan> throughReported = new HashSet<>();

  private boolean guestReported;

  /** Neighbours mostly have the same one: kept once. */
  private Checker.@Nullable Pace lastPace;

  public CheckerCompletion(ConfigurationBuilder config, Context context, Scripts scripts) {
    this.config = config;
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
  }

  /** The checks of a real server. */
  public record Checkers(List<Checker> checkers, List<BfdCheck> bfdChecks) {}

  /** A real server in its service. */
  private record Server(VirtualServerBuilder service, RealServerBuilder real) {
    @Nullable ForwardingMethod method() {
      return real.method != null ? real.method : service.method;
    }
  }

  /**
   * A check, and what it inherits.
   *
   * @param server null: it checks a program on this machine
   * @param address unless the check names another
   * @param port likewise
   * @param settings its own, completed by those of the blocks around it
   */
  private record Written(
      @Nullable Server server,
      InetAddress address,
      CheckerBuilder check,
      int port,
      CheckSettings settings) {}

  public Checkers complete(VirtualServerBuilder b, RealServerBuilder r, int port) {
    List<CheckerBuilder> builders = r.takeCheckers();
    if (builders.isEmpty()) {
      return new Checkers(List.of(), List.of());
    }
    List<Checker> checkers = new ArrayList<>(builders.size());
    List<BfdCheck> bfdChecks = List.of();
    var server = new Server(b, r);
    for (CheckerBuilder c : builders) {
      CheckSettings settings =
          CheckSettings.resolve(c.checkSettings, r.checkSettings, b.checkSettings);
      if (c.kind == Kind.BFD) {
        if (bfdChecks.isEmpty()) {
          bfdChecks = new ArrayList<>();
        }
        add(bfdChecks, bfd(c, pace(c, settings)));
      } else {
        add(checkers, checker(new Written(server, r.address, c, port, settings), List.of()));
      }
    }
    return new Checkers(checkers, bfdChecks);
  }

  /**
   * The checks of a program on this machine.
   *
   * @param virtual the addresses of the instances that track it
   */
  public List<Checker> ofProgram(
      List<CheckerBuilder> builders, InetAddress address, int port, List<InetAddress> virtual) {
    List<Checker> checkers = new ArrayList<>();
    for (CheckerBuilder c : builders) {
      if (Boolean.TRUE.equals(c.throughVip)) {
        diagnostics.warning(
            c.at,
            "through-vip",
            "through_vip does not work here: a program on the director gets no forwarded packets",
            "the program's own address is checked",
            "leave it out");
      }
      CheckSettings settings = CheckSettings.resolve(c.checkSettings, CheckSettings.ofProgram());
      var written = new Written(null, address, c, port, settings);
      add(checkers, checker(written, c.connectAddress == null ? virtual : List.of()));
    }
    return checkers;
  }

  private @Nullable Checker checker(Written written, List<InetAddress> virtual) {
    CheckerBuilder c = written.check();
    Checker.Pace pace = pace(c, written.settings());
    return switch (c.kind) {
      case TCP ->
          c.anyAnswer
              ? new Checker.Tcp(connection(written), false, pace, new Checker.AnyAnswer(virtual))
              : new Checker.Tcp(connection(written), c.halfOpen, pace);
      case HTTP, SSL -> http(written, pace);
      case MISC -> misc(c, pace);
      case SMTP -> smtp(written, pace);
      case DNS, UDP, PING -> datagram(written, pace);
      case FILE -> file(c, pace);
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> greeting(written, pace);
      case BFD -> throw new IllegalArgumentException("a BFD_CHECK makes no tries");
    };
  }

  private static <T> void add(List<T> to, @Nullable T checker) {
    if (checker != null) {
      to.add(checker);
    }
  }

  private Checker smtp(Written written, Checker.Pace pace) {
    CheckerBuilder.Details d = written.check().details();
    List<Checker.Connection> hosts = new ArrayList<>();
    for (CheckerBuilder host : d.hosts) {
      host.throughVip = written.check().throughVip;
      CheckSettings settings = CheckSettings.resolve(host.checkSettings, written.settings());
      hosts.add(
          connection(
              new Written(written.server(), written.address(), host, written.port(), settings)));
    }
    if (hosts.isEmpty()) {
      hosts.add(connection(written));
    }
    return new Checker.Smtp(hosts, d.heloName, pace);
  }

  private Checker datagram(Written written, Checker.Pace pace) {
    Checker.Connection connection = connection(written);
    CheckerBuilder c = written.check();
    CheckerBuilder.Details d = c.details();
    if (c.kind == Kind.DNS) {
      return new Checker.Dns(connection, d.dnsType, d.dnsName, pace);
    }
    if (c.kind == Kind.PING) {
      return new Checker.Ping(connection, pace);
    }
    return new Checker.Udp(
        connection,
        d.payload,
        d.requireReply,
        d.reply,
        d.minReplyLength,
        d.maxReplyLength,
        advisory(written),
        pace);
  }

  private static Checker.Advisory advisory(Written written) {
    if (!written.check().advisory) {
      return Checker.Advisory.OFF;
    }
    Server server = written.server();
    ForwardingMethod method = server == null ? null : server.method();
    return method == null || method.translates() ? Checker.Advisory.ON : Checker.Advisory.DIRECT;
  }

  private @Nullable Checker greeting(Written written, Checker.Pace pace) {
    CheckerBuilder c = written.check();
    CheckerBuilder.Details d = c.details();
    if (c.kind == Kind.MYSQL && d.user == null && !guestReported) {
      guestReported = true;
      diagnostics.info(
          c.at,
          "mysql-without-user",
          "MYSQL_CHECK has no user, so it logs in as sluice, and a refused login counts"
              + " as success",
          "MariaDB writes each refusal into its error log",
          "on the servers: CREATE USER sluice; it needs no password and no privileges");
    }
    return c.kind.application == null
        ? null
        : new Checker.Greeting(
            c.kind.application,
            connection(written),
            d.tls,
            d.serverName,
            d.user,
            d.password,
            d.name,
            pace);
  }

  private @Nullable Checker file(CheckerBuilder c, Checker.Pace pace) {
    CheckerBuilder.Details d = c.details();
    TrackFileBuilder file =
        d.trackFile == null
            ? null
            : defined(d.trackFile, "track_file", config.trackFiles.keySet())
                ? config.trackFiles.get(d.trackFile.text())
                : null;
    if (file == null) {
      if (d.trackFile == null) {
        lacks(c, "track_file");
      }
      return null;
    }
    file.used = true;
    if (file.file == null) {
      return null; // the track_file's own message says what it lacks
    }
    return new Checker.FileValue(
        file.name,
        file.file,
        d.weight != null ? d.weight : file.weight,
        d.weight != null ? d.reverse : file.reverse,
        pace);
  }

  private @Nullable BfdCheck bfd(CheckerBuilder c, Checker.Pace pace) {
    CheckerBuilder.Details d = c.details();
    if (d.bfd == null) {
      lacks(c, "name");
      return null;
    }
    BfdBuilder bfd = config.bfds.get(d.bfd.text());
    if (bfd == null) {
      defined(d.bfd, "bfd_instance", config.bfds.keySet());
      return null;
    }
    bfd.usedByChecker = true;
    return new BfdCheck(bfd.name, pace);
  }

  private boolean defined(Word name, String kind, Set<String> known) {
    if (known.contains(name.text())) {
      return true;
    }
    diagnostics.error(
        name.at(),
        "unknown-tracker",
        context.thereIsNo(kind, name.text(), ""),
        "the check is left out",
        Suggestion.inFile(name.text(), known)
            .map(near -> "did you mean '" + near + "'?")
            .orElse("define it above"));
    return false;
  }

  private void lacks(CheckerBuilder c, String keyword) {
    diagnostics.error(
        c.at,
        "no-" + keyword,
        c.kind.keyword + context.hasNo(c, keyword),
        "the check is left out",
        keyword + " …");
  }

  private Checker.Pace pace(CheckerBuilder c, CheckSettings settings) {
    Checker.Pace pace =
        settings.pace(
            c.kind,
            c.logAllFailures != null
                ? c.logAllFailures
                : config.global.get(CHECKER_LOG_ALL_FAILURES));
    Checker.Pace before = lastPace;
    if (before != null && pace.equals(before)) {
      return before;
    }
    lastPace = pace;
    return pace;
  }

  /** The address that a try carries, where it takes the way of forwarded packets. */
  private @Nullable InetAddress through(Server server, CheckerBuilder c) {
    VirtualServerBuilder b = server.service();
    boolean overTcp =
        switch (c.kind) {
          case TCP, HTTP, SSL, SMTP, MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> true;
          case MISC, DNS, UDP, PING, FILE, BFD -> false;
        };
    boolean asked = c.throughVip != null ? c.throughVip : b.throughVip;
    if (!asked || !overTcp) {
      return null;
    }
    InetAddress vip = VirtualServerGroups.firstAddress(config, b);
    ForwardingMethod method = server.method();
    if (vip != null
        && method == ForwardingMethod.DR
        && vip.getClass().equals(server.real().address.getClass())) {
      return vip;
    }
    TextSpan at = c.throughVip != null || b.throughVipAt == null ? c.at : b.throughVipAt;
    if (throughReported.add(at)) {
      diagnostics.warning(
          at,
          "through-vip",
          "through_vip does not work here: "
              + whyNotThrough(vip, method == null ? ForwardingMethod.NAT : method),
          "the server's own address is checked",
          "leave it out, or use lb_kind DR and a virtual server with an address");
    }
    return null;
  }

  private static String whyNotThrough(@Nullable InetAddress vip, ForwardingMethod method) {
    if (vip == null) {
      return "a firewall mark has no single address to check";
    }
    return switch (method) {
      case DR -> "the server is of another address family than the virtual one";
      case TUN -> "checks are not tunnelled";
      case NAT -> "with NAT, clients also reach a server at its own address";
      case FULLNAT -> "with FNAT, clients also reach a server at its own address";
    };
  }

  private Checker.Connection connection(Written written) {
    CheckerBuilder c = written.check();
    InetAddress to = c.connectAddress != null ? c.connectAddress : written.address();
    if (c.connectAddress != null) {
      LinkLocalLint.lint(diagnostics, c.at, "connect_ip", c.connectAddress);
    }
    if (c.bindAddress != null
        && c.bindAddress instanceof Inet4Address != to instanceof Inet4Address) {
      diagnostics.error(
          c.at,
          "bind-family",
          "bindto "
              + Addresses.text(c.bindAddress)
              + " and the checked address "
              + Addresses.text(to)
              + " are not of one IP version",
          "bindto is ignored",
          "");
      c.bindAddress = null;
    }
    int port = c.connectPort != null ? c.connectPort : written.port();
    Server server = written.server();
    return new Checker.Connection(
        to,
        port,
        c.bindAddress,
        c.bindPort,
        c.bindInterface,
        c.fwmark,
        written.settings().connectTimeoutOrUsual(),
        server == null ? null : through(server, c),
        server == null ? ClientAddress.HIDDEN : tells(server, written, to, port));
  }

  /** Where clients come with a PROXY header, the server takes nobody without one. */
  private static ClientAddress tells(Server server, Written written, InetAddress to, int port) {
    VirtualServerBuilder b = server.service();
    return server.method() == ForwardingMethod.FULLNAT
            && b.protocol == Protocol.TCP
            && b.tells.isHeader()
            && to.equals(written.address())
            && port == written.port()
        ? b.tells
        : ClientAddress.HIDDEN;
  }

  private @Nullable Checker http(Written written, Checker.Pace pace) {
    CheckerBuilder c = written.check();
    CheckerBuilder.Details d = c.details();
    if (d.urls.isEmpty()) {
      lacks(c, "url");
      return null;
    }
    List<Checker.Url> urls = new ArrayList<>();
    for (UrlBuilder u : d.urls) {
      BitSet codes = u.statusCodes;
      if (codes.isEmpty()) {
        codes = new BitSet();
        codes.set(200, 300);
      }
      Regex regex = regex(u);
      urls.add(
          new Checker.Url(
              u.path == null ? "/" : u.path,
              u.digest,
              codes,
              u.virtualHost,
              regex,
              u.tlsCompliant || d.tlsCompliant,
              ask(u)));
    }
    return new Checker.Http(
        connection(written),
        pace,
        c.kind == Kind.SSL
            ? new Checker.Tls(d.sni || d.sniName != null, d.sniName, config.certificate, d.verify)
            : null,
        written.settings().virtualHost,
        d.httpVersion,
        d.fastRecovery,
        urls);
  }

  private static Checker.@Nullable Ask ask(UrlBuilder u) {
    boolean plain =
        u.method.equals("GET")
            && u.headers.isEmpty()
            && u.body == null
            && u.contains == null
            && u.json == null
            && u.redirects == 0;
    return plain
        ? null
        : new Checker.Ask(u.method, u.headers, u.body, u.contains, u.json, u.redirects);
  }

  private @Nullable Regex regex(UrlBuilder u) {
    if (u.regex == null) {
      return null;
    }
    var regex =
        new Regex(u.regex, u.regexOptions, u.regexNoMatch, u.regexMinOffset, u.regexMaxOffset);
    if (Pcre2.search(u.regex, u.regexOptions, new byte[0], 1)
        instanceof Pcre2.Result.Unusable(String reason)) {
      diagnostics.error(
          u.at,
          LoadResult.INVALID_REGEX,
          "the regex '" + u.regex + "' cannot be used: " + reason,
          "the check fails each time",
          "a regular expression of PCRE2, as 'grep -P' accepts it");
    }
    return regex;
  }

  private @Nullable Checker misc(CheckerBuilder c, Checker.Pace pace) {
    CheckerBuilder.Details d = c.details();
    ScriptCommand path = d.miscPath;
    if (path == null) {
      diagnostics.error(
          c.at,
          "no-script",
          "MISC_CHECK" + context.hasNo(c, "misc_path"),
          "the check is left out",
          "misc_path \"COMMAND\"");
      return null;
    }
    if (d.userFaulty) {
      return null;
    }
    Script script = scripts.check(new ScriptCommand(path.command(), d.miscUser, path.word()));
    return script == null
        ? null
        : new Checker.Misc(
            script, d.miscTimeout == null ? pace.delayLoop() : d.miscTimeout, d.miscDynamic, pace);
  }
}
