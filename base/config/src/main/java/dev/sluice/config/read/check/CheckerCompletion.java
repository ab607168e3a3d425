package dev.sluice.config.read.check;

import static dev.sluice.config.read.check.ConnectionKeywords.BINDTO;
import static dev.sluice.config.read.check.ConnectionKeywords.CONNECT_IP;
import static dev.sluice.config.read.check.ConnectionKeywords.CONNECT_PORT;
import static dev.sluice.config.read.check.ConnectionKeywords.THROUGH_VIP;
import static dev.sluice.config.read.check.GreetingCheckKeywords.LOGIN;
import static dev.sluice.config.read.check.LocalCheckKeywords.CHECKED_FILE;
import static dev.sluice.config.read.check.LocalCheckKeywords.CHECKED_SESSION;

import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.track.BfdBuilder;
import dev.sluice.config.read.track.TrackFileBuilder;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Suggestion;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks after reading: what follows from their server and from other blocks, what they lack. */
public final class CheckerCompletion {
  private final Map<String, TrackFileBuilder> files;
  private final Map<String, BfdBuilder> sessions;
  private final @Nullable ClientCertificate certificate;
  private final Context context;
  private final Diagnostics diagnostics;
  private final Scripts scripts;

  /** Places of a through_vip that cannot work: one message each. */
  private final Set<TextSpan> throughReported = new HashSet<>();

  private boolean guestReported;

  /** Neighbours mostly have the same one: kept once. */
  private Checker.@Nullable Pace lastPace;

  public CheckerCompletion(
      Map<String, TrackFileBuilder> files,
      Map<String, BfdBuilder> sessions,
      @Nullable ClientCertificate certificate,
      Context context,
      Scripts scripts) {
    this.files = files;
    this.sessions = sessions;
    this.certificate = certificate;
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
  }

  /** The checks of a real server or a program. */
  public record Checkers(List<Checker> checkers, List<BfdCheck> bfdChecks) {}

  /**
   * Whether a check runs no script, follows nothing that is defined elsewhere, and asks for no
   * remark that is made once a load.
   */
  public static boolean standsAlone(CheckerBuilder c) {
    return c.kind.connects() && !logsInAsGuest(c);
  }

  public Checkers complete(List<CheckerBuilder> builders, CheckTarget target) {
    List<Checker> checkers = new ArrayList<>(builders.size());
    List<BfdCheck> bfdChecks = new ArrayList<>();
    for (CheckerBuilder c : builders) {
      if (c.kind == CheckKind.BFD) {
        add(bfdChecks, bfd(c));
      } else {
        add(checkers, checker(c, target));
      }
    }
    // Where one check stands for a server, as in SNMP, that is the first.
    checkers.sort(Comparator.comparing(Checker::isAgent));
    return new Checkers(checkers, bfdChecks);
  }

  private @Nullable Checker checker(CheckerBuilder c, CheckTarget target) {
    ForwardingMethod method = target.method();
    if (method == null && c.get(THROUGH_VIP)) {
      diagnostics.warning(
          c.at,
          "through-vip",
          "through_vip does not work here: a program on the director gets no forwarded packets",
          "the program's own address is checked",
          "leave it out");
    }
    Checker.Pace pace = pace(c);
    return switch (c.kind) {
      case TCP ->
          TcpCheckKeywords.build(
              c, connection(c, target), pace, c.has(CONNECT_IP) ? List.of() : target.virtual());
      case HTTP, SSL -> http(c, target, pace);
      case MISC -> LocalCheckKeywords.misc(c, pace, scripts, context);
      case SMTP -> GreetingCheckKeywords.smtp(c, hosts(c, target), pace);
      case DNS -> DatagramCheckKeywords.dns(c, connection(c, target), pace);
      case UDP ->
          DatagramCheckKeywords.udp(
              c, connection(c, target), pace, method != null && !method.translates());
      case PING -> new Checker.Ping(connection(c, target), pace);
      case FILE -> file(c, pace);
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> greeting(c, target, pace);
      case AGENT -> agent(c, target);
      case BFD -> throw new IllegalArgumentException("a BFD_CHECK makes no tries");
    };
  }

  private static <T> void add(List<T> to, @Nullable T checker) {
    if (checker != null) {
      to.add(checker);
    }
  }

  private @Nullable Checker http(CheckerBuilder c, CheckTarget target, Checker.Pace pace) {
    if (c.parts().isEmpty()) {
      c.reportMissing("url", context);
      return null;
    }
    if (target.method() == null && c.has(HttpCheckKeywords.WEIGHT_HEADER)) {
      diagnostics.warning(
          c.at,
          "weight-header",
          "weight_header does not work here: a program on the director has no weight",
          "the header changes nothing",
          "leave it out");
    }
    List<Checker.Url> urls = HttpCheckKeywords.urls(c, diagnostics);
    return HttpCheckKeywords.build(c, urls, connection(c, target), pace, certificate);
  }

  private @Nullable Checker agent(CheckerBuilder c, CheckTarget target) {
    if (!c.has(CONNECT_PORT)) {
      c.reportMissing(CONNECT_PORT.name(), context);
      return null;
    }
    return AgentCheckKeywords.build(c, connection(c, target));
  }

  private List<Checker.Connection> hosts(CheckerBuilder c, CheckTarget target) {
    List<CheckerBuilder> hosts = c.parts().isEmpty() ? List.of(c) : c.parts();
    return hosts.stream().map(host -> connection(host, target)).toList();
  }

  private static boolean logsInAsGuest(CheckerBuilder c) {
    return c.kind == CheckKind.MYSQL && !c.has(LOGIN);
  }

  private Checker greeting(CheckerBuilder c, CheckTarget target, Checker.Pace pace) {
    if (logsInAsGuest(c) && !guestReported) {
      guestReported = true;
      diagnostics.info(
          c.at,
          "mysql-without-user",
          "MYSQL_CHECK has no user, so it logs in as sluice, and a refused login counts"
              + " as success",
          "MariaDB writes each refusal into its error log",
          "on the servers: CREATE USER sluice; it needs no password and no privileges");
    }
    return GreetingCheckKeywords.greeting(c, connection(c, target), pace);
  }

  private @Nullable Checker file(CheckerBuilder c, Checker.Pace pace) {
    TrackFileBuilder file = followed(c, CHECKED_FILE, "track_file", files);
    if (file == null) {
      return null;
    }
    file.used = true;
    return LocalCheckKeywords.file(c, file.build(), pace);
  }

  private @Nullable BfdCheck bfd(CheckerBuilder c) {
    BfdBuilder session = followed(c, CHECKED_SESSION, "bfd_instance", sessions);
    if (session == null) {
      return null;
    }
    session.usedByChecker = true;
    return new BfdCheck(session.name, pace(c));
  }

  /** The block that a check names; null: there is none, which is reported. */
  private <T> @Nullable T followed(
      CheckerBuilder c, Setting<Word> row, String block, Map<String, T> defined) {
    Word name = c.find(row);
    if (name == null) {
      c.reportMissing(row.name(), context);
      return null;
    }
    T found = defined.get(name.text());
    if (found == null) {
      diagnostics.error(
          name.at(),
          "unknown-tracker",
          context.thereIsNo(block, name.text(), ""),
          "the check is left out",
          Suggestion.inFile(name.text(), defined.keySet())
              .map(near -> "did you mean '" + near + "'?")
              .orElse("define it above"));
    }
    return found;
  }

  private Checker.Pace pace(CheckerBuilder c) {
    Checker.Pace pace = PaceKeywords.build(c);
    Checker.Pace before = lastPace;
    if (before != null && pace.equals(before)) {
      return before;
    }
    lastPace = pace;
    return pace;
  }

  private Checker.Connection connection(CheckerBuilder c, CheckTarget target) {
    InetAddress to = c.get(CONNECT_IP, target.address());
    if (c.has(CONNECT_IP)) {
      LinkLocalLint.lint(diagnostics, c.at, "connect_ip", to);
    }
    InetAddress source = c.find(BINDTO);
    if (source != null && source instanceof Inet4Address != to instanceof Inet4Address) {
      diagnostics.error(
          c.at,
          "bind-family",
          "bindto "
              + Addresses.text(source)
              + " and the checked address "
              + Addresses.text(to)
              + " have different IP versions",
          "bindto is ignored",
          "");
      source = null;
    }
    int port = c.get(CONNECT_PORT, target.port());
    boolean asClients = port == target.port() && to.equals(target.address());
    return ConnectionKeywords.build(
        c, to, port, source, through(c, target), asClients ? target.tells() : ClientAddress.HIDDEN);
  }

  /** The address that a try carries, where it takes the way of forwarded packets. */
  private @Nullable InetAddress through(CheckerBuilder c, CheckTarget target) {
    ForwardingMethod method = target.method();
    if (method == null || c.kind.reach != CheckKind.Reach.TCP || !c.get(THROUGH_VIP)) {
      return null;
    }
    InetAddress vip = target.vip();
    if (vip != null
        && method == ForwardingMethod.DR
        && vip.getClass().equals(target.address().getClass())) {
      return vip;
    }
    TextSpan at = Objects.requireNonNullElse(c.at(THROUGH_VIP), c.at);
    if (throughReported.add(at)) {
      diagnostics.warning(
          at,
          "through-vip",
          "through_vip does not work here: " + whyNotThrough(vip, method),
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
}
