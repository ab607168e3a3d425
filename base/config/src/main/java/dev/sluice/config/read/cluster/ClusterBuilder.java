package dev.sluice.config.read.cluster;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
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

/** {@code cluster} while it is read, and its table. */
public final class ClusterBuilder extends BlockValues {
  static final Block<ClusterBuilder> TABLE = Block.named("cluster");

  static {
    TABLE
        .action(
            "director",
            Types.samples(
                Types.text("NAME ADDRESS [site SITE]"),
                List.of("lb1 192.0.2.11", "lb1 2001:db8::11", "lb1 192.0.2.11 site north"),
                List.of("lb1", "lb1 x", "-x 192.0.2.11", "lb1 224.0.0.18", "lb1 fe80::1")),
            ClusterBuilder::director)
        .absentIsError()
        .since("sluice")
        .meaning(
            "A machine and its own address; one line each, the preferred master first. @NAME lines apply only there. Directors elect within their site, and @SITE applies a line or a block to one site.");
  }

  static final Setting<Path> CLUSTER_KEY =
      TABLE
          .value("key", Types.file())
          .byDefault(Cluster.DEFAULT_KEY)
          .absentIsError()
          .since("sluice")
          .meaning("The key of connection sync, the same on every director.");

  static final String NO_START = "the daemon does not start";
  private static final String EXAMPLE = "director lb1 192.0.2.11";
  private static final int FIRST_PRIORITY = 150;
  private static final int PRIORITY_STEP = 10;

  final List<Director> directors = new ArrayList<>();

  boolean faulty;
  @Nullable Director self;
  @Nullable Member member;
  @Nullable String site;

  ClusterBuilder(TextSpan at) {
    super(null, at);
  }

  private void director(String name, Args args) {
    Word word = args.poll();
    InetAddress address = word == null ? null : AddressLiterals.parse(word.text());
    boolean hasSite = args.take("site");
    Word site = hasSite ? args.poll() : null;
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
              + Site.LONGEST_NAME
              + " letters, digits, '.', '_' and '-'; 'sluice' is reserved");
    } else if (!Director.isValidName(name)) {
      refuse(
          args,
          args.words().get(1).at(),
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

  private void addDirector(Director next, Args args) {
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

  /** A director that was left out would get no adverts, and become a second master. */
  private void refuse(Args args, TextSpan where, String message, String remedy) {
    faulty = true;
    args.rest();
    args.diagnostics().refused(where, "cluster", message, NO_START, remedy);
  }

  void close(Context context) {
    if (!faulty && (directors.isEmpty() || context.hasFailed(this, "director"))) {
      faulty = true;
      context
          .diagnostics()
          .refused(
              at,
              "cluster",
              "the list of directors is incomplete",
              NO_START,
              "write a line for each machine, such as: " + EXAMPLE);
    }
    ConfigEnvironment machine = context.environment();
    Map<InetAddress, String> interfaces = new HashMap<>();
    machine
        .ownAddresses()
        .forEach(own -> interfaces.putIfAbsent(own.address(), own.interfaceName()));
    List<Director> matching =
        directors.stream()
            .filter(d ->
                machine.isRemote()
                    ? d.name().equals(machine.configId())
                    : interfaces.containsKey(d.address()))
            .toList();
    if (matching.size() == 1) {
      self = matching.getFirst();
    } else if (!faulty) {
      reportUnidentified(matching, context);
    }
    if (!directors.isEmpty()) {
      // Without defaults, the rest of the file would show errors that it does not have.
      Director reader = self == null ? directors.getFirst() : self;
      SequencedMap<String, String> sites = new LinkedHashMap<>();
      directors.stream().filter(d -> d.site() != null).forEach(d -> sites.put(d.name(), d.site()));
      context.reader().id().set(reader.name(), sites);
      site = reader.site();
      member = member(reader, interfaces.get(reader.address()));
    }
  }

  private Member member(Director director, @Nullable String interfaceName) {
    List<Director> election = new Cluster(get(CLUSTER_KEY), directors, director).election();
    int step = election.size() <= FIRST_PRIORITY / PRIORITY_STEP ? PRIORITY_STEP : 1;
    return new Member(
        director.address(),
        interfaceName,
        Math.max(1, FIRST_PRIORITY - step * election.indexOf(director)),
        addressesExcept(director, election),
        addressesExcept(director, directors),
        at);
  }

  private static List<InetAddress> addressesExcept(Director one, List<Director> all) {
    return all.stream().filter(d -> !d.equals(one)).map(Director::address).toList();
  }

  private void reportUnidentified(List<Director> matching, Context context) {
    Diagnostics diagnostics = context.diagnostics();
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
          NO_START,
          "give each director a permanent address that no other machine has");
    }
  }

  private static String list(List<Director> directors) {
    return directors.stream().map(Director::toString).collect(Collectors.joining(", "));
  }
}
