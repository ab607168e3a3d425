package dev.sluice.config.read.cluster;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code cluster} block, and collects and validates its {@code
 * director} lines.
 *
 * <p>When the block ends, {@link #close} identifies the director that the file is loaded for: by
 * this host's addresses, or by name if the file is checked for another host. It then derives that
 * director's VRRP priority and peers from the list.
 */
public final class ClusterBuilder extends BlockValues {
  static final KeywordTable<ClusterBuilder> TABLE = KeywordTable.named("cluster");

  static {
    TABLE
        .action(
            "director",
            ValueTypes.withExamples(
                ValueTypes.text("NAME ADDRESS [site SITE]"),
                List.of("lb1 192.0.2.11", "lb1 2001:db8::11", "lb1 192.0.2.11 site north"),
                List.of("lb1", "lb1 x", "-x 192.0.2.11", "lb1 224.0.0.18", "lb1 fe80::1")),
            ClusterBuilder::parseDirectorLine)
        .absentIsError()
        .since("sluice")
        .meaning(
            "A director and its own permanent address; one line each, the preferred master first.");
  }

  static final Setting<Path> CLUSTER_KEY =
      TABLE
          .value("key", ValueTypes.file())
          .byDefault(Cluster.DEFAULT_KEY)
          .absentIsError()
          .since("sluice")
          .meaning("The key of connection sync, the same on every director.");

  static final String DAEMON_DOES_NOT_START = "the daemon does not start";
  private static final String EXAMPLE = "director lb1 192.0.2.11";

  /**
   * The default VRRP priority of the first director in the list. Each following director gets a
   * lower one.
   */
  private static final int FIRST_PRIORITY = 150;

  private static final int PRIORITY_STEP = 10;

  final List<Director> directors = new ArrayList<>();

  /** Whether an error in the block has been reported. Follow-up errors are then suppressed. */
  boolean hasErrors;

  /** The director that the file is loaded for, or null if it could not be identified. */
  @Nullable Director self;

  /**
   * The source of the defaults: {@link #self}, or else the first director. It is null if there are
   * no directors.
   */
  @Nullable LocalDirector localDirector;

  @Nullable String site;

  ClusterBuilder(TextSpan at) {
    super(null, at);
  }

  private void parseDirectorLine(String name, LineArguments args) {
    ConfigToken word = args.poll();
    InetAddress address = word == null ? null : AddressLiterals.parse(word.text());
    boolean hasSite = args.take("site");
    ConfigToken site = hasSite ? args.poll() : null;
    if (word == null || args.hasNext() || (hasSite && site == null)) {
      refuse(
          args,
          args.line(),
          "a director has one name, one address, and at most one site",
          EXAMPLE + ", or " + EXAMPLE + " site north");
    } else if (site != null && !(Site.isName(site.text()) && Director.isValidName(site.text()))) {
      refuse(
          args,
          site.at(),
          "a site cannot be called '" + site.text() + "'",
          "use up to "
              + Site.MAX_NAME_CHARS
              + " letters, digits, '.', '_' and '-'; 'sluice' is reserved");
    } else if (!Director.isValidName(name)) {
      refuse(
          args,
          args.tokens().get(1).at(),
          "a director cannot be called '" + name + "'",
          "use up to 63 letters, digits, '.', '_' and '-'; 'sluice' is reserved");
    } else if (address == null) {
      refuse(args, word.at(), "'" + word.text() + "' is not an IP address", EXAMPLE);
    } else if (address.isAnyLocalAddress()
        || address.isMulticastAddress()
        || address.isLoopbackAddress()
        || (address instanceof Inet6Address && address.isLinkLocalAddress())) {
      refuse(
          args,
          word.at(),
          word.text() + " does not identify a machine",
          "use its own address, which must not be a loopback or link-local one");
    } else {
      addDirector(new Director(name, address, site == null ? null : site.text()), args);
    }
  }

  private void addDirector(Director next, LineArguments args) {
    for (Director other : directors) {
      if (other.name().equals(next.name()) || other.address().equals(next.address())) {
        refuse(
            args,
            args.line(),
            next + " has the same name or address as " + other,
            "give each director its own");
        return;
      }
      if (Addresses.family(other.address()) != Addresses.family(next.address())) {
        refuse(
            args,
            args.end(),
            next + " cannot reach " + other,
            "use IPv4 for all directors, or IPv6 for all");
        return;
      }
      if ((other.site() == null) != (next.site() == null)) {
        refuse(
            args,
            args.line(),
            "only one of " + other + " and " + next + " has a site",
            "end every director line with 'site NAME', or none");
        return;
      }
    }
    directors.add(next);
    for (Director other : directors) {
      if (next.name().equals(other.site()) || other.name().equals(next.site())) {
        String name = next.name().equals(other.site()) ? next.name() : other.name();
        refuse(
            args,
            args.line(),
            "'" + name + "' is the name of a director and of a site",
            "rename one of them, so that @" + name + " has one meaning");
        return;
      }
    }
  }

  /**
   * Reports an error that keeps the daemon from starting. Skipping the line would be unsafe,
   * because the omitted director would get no adverts and become a second master.
   */
  private void refuse(LineArguments args, TextSpan where, String message, String remedy) {
    hasErrors = true;
    args.takeRemaining();
    args.diagnostics().refused(where, "cluster", message, DAEMON_DOES_NOT_START, remedy);
  }

  void close(ParseContext context) {
    if (!hasErrors && (directors.isEmpty() || context.hasFailed(this, "director"))) {
      hasErrors = true;
      context
          .diagnostics()
          .refused(
              at,
              "cluster",
              "the list of directors is incomplete",
              DAEMON_DOES_NOT_START,
              "write a line for each machine, such as: " + EXAMPLE);
    }
    ConfigEnvironment environment = context.environment();
    Map<InetAddress, String> interfaces = new HashMap<>();
    environment
        .hostAddresses()
        .forEach(own -> interfaces.putIfAbsent(own.address(), own.interfaceName()));
    List<Director> matching =
        directors.stream()
            .filter(d ->
                environment.isRemote()
                    ? d.name().equals(environment.configId())
                    : interfaces.containsKey(d.address()))
            .toList();
    if (matching.size() == 1) {
      self = matching.getFirst();
    } else if (!hasErrors) {
      reportUnidentified(matching, context);
    }
    if (!directors.isEmpty()) {
      // If this host is unidentified, assume the first director. Without the cluster's defaults,
      // the rest of the file would show spurious errors.
      Director assumedSelf = self == null ? directors.getFirst() : self;
      SequencedMap<String, String> sites = new LinkedHashMap<>();
      directors.stream().filter(d -> d.site() != null).forEach(d -> sites.put(d.name(), d.site()));
      context.reader().id().set(assumedSelf.name(), sites);
      site = assumedSelf.site();
      localDirector = localDirector(assumedSelf, interfaces.get(assumedSelf.address()));
    }
  }

  private LocalDirector localDirector(Director director, @Nullable String interfaceName) {
    List<Director> election =
        new Cluster(get(CLUSTER_KEY), directors, director).directorsOfLocalSite();
    // With more than 15 directors, steps of 10 would run out of priorities.
    int step = election.size() <= FIRST_PRIORITY / PRIORITY_STEP ? PRIORITY_STEP : 1;
    return new LocalDirector(
        director.address(),
        interfaceName,
        Math.max(1, FIRST_PRIORITY - step * election.indexOf(director)),
        addressesExcept(director, election),
        addressesExcept(director, directors),
        at);
  }

  private static List<InetAddress> addressesExcept(Director excluded, List<Director> all) {
    return all.stream().filter(d -> !d.equals(excluded)).map(Director::address).toList();
  }

  private void reportUnidentified(List<Director> matching, ParseContext context) {
    DiagnosticCollector diagnostics = context.diagnostics();
    if (context.environment().isRemote()) {
      diagnostics.refused(
          at,
          "unknown-director",
          "there is no director '" + context.environment().configId() + "'",
          "",
          "name one of " + list(directors));
    } else if (matching.isEmpty()) {
      diagnostics.refused(
          at,
          LoadResult.NO_DIRECTOR,
          "this machine has none of the directors' addresses: " + list(directors),
          "a starting daemon waits for one, and a running daemon refuses the file",
          "compare them with 'ip address'; on another machine, use 'sluice check --director "
              + directors.getFirst().name()
              + " FILE'");
    } else {
      diagnostics.refused(
          at,
          "several-directors",
          "this machine has the addresses of several directors: " + list(matching),
          DAEMON_DOES_NOT_START,
          "give each director a permanent address that no other machine has");
    }
  }

  private static String list(List<Director> directors) {
    return directors.stream().map(Director::toString).collect(Collectors.joining(", "));
  }
}
