package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.ComparedDirectors.NARROW;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Await;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.linux.KernelVersion;
import dev.sluice.plane.xdp.ComparedDirectors.Method;
import dev.sluice.plane.xdp.ComparedFlow.Outcome;
import dev.sluice.plane.xdp.ComparedFlow.Shape;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.options.XdpMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The same traffic through Linux's own routing and NAT, and through the plane: the same packets and
 * ICMP errors must arrive, with right checksums. What differs on purpose is listed in
 * docs/reference/differences.md#linuxs-routing.
 */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class LinuxComparisonTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final List<Boolean> BOTH = List.of(false, true);

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    for (String tool : List.of("ip", "nft", "ethtool")) {
      Assumptions.assumeTrue(ExternalCommand.find(tool).isPresent(), "needs " + tool);
    }
    Assumptions.assumeTrue(
        KernelVersion.current().atLeast(6, 2), "packet sockets send bursts of UDP since Linux 6.2");
  }

  // --- packets ----------------------------------------------------------------------------------

  private record Way(Method method, boolean reply) {}

  private enum Ip {
    V4,
    V4_WITHOUT_DF,
    V6
  }

  private enum Size {
    TINY,
    BELOW_MTU,
    MTU,
    ABOVE_MTU
  }

  /** How a frame reaches the director. */
  private enum Arrival {
    PLAIN,
    GRO,
    UNFINISHED_CHECKSUM,
    GSO;

    boolean isBurst() {
      return this == GRO || this == GSO;
    }

    boolean isWhole() {
      return this == UNFINISHED_CHECKSUM || this == GSO;
    }
  }

  /**
   * A connection, and one frame of it.
   *
   * @param link the narrow MTU is the link's, and not the route's
   * @param burst packets of a burst
   */
  private record Row(
      Way way,
      Ip ip,
      boolean tcp,
      Arrival arrival,
      Size size,
      int ttl,
      boolean link,
      int ecn,
      int dscp,
      int burst) {
    List<Object> values() {
      return List.of(way, ip, tcp, arrival, size, ttl, link, ecn, dscp, burst);
    }

    Shape shape() {
      int mtu = NARROW - way.method.overhead(ip == Ip.V6);
      int bytes =
          switch (size) {
            case TINY -> (ip == Ip.V6 ? 40 : 20) + (tcp ? 32 : 8) + 13;
            case BELOW_MTU -> mtu - 1;
            case MTU -> mtu;
            case ABOVE_MTU -> mtu + 1;
          };
      boolean df = ip != Ip.V4_WITHOUT_DF;
      // A shorter last segment would pass by itself whenever GRO has not merged it.
      int tail = arrival.isBurst() && !(df && size == Size.ABOVE_MTU) ? 1 : 0;
      int packets = arrival.isBurst() ? burst : 1;
      return new Shape(bytes, packets, tail, arrival != Arrival.PLAIN, df, ttl, dscp << 2 | ecn);
    }
  }

  /** Every combination of what decides a packet's path in the programs; the rest is drawn. */
  private static List<Row> rows() {
    Random random = new Random(1);
    List<Way> ways = new ArrayList<>();
    for (Method method : Method.values()) {
      ways.add(new Way(method, false));
      if (method.translates()) {
        ways.add(new Way(method, true));
      }
    }
    List<Row> rows = new ArrayList<>();
    Size[] sizes = Size.values();
    for (Way way : ways) {
      for (Ip ip : Ip.values()) {
        for (boolean tcp : BOTH) {
          for (Arrival arrival : Arrival.values()) {
            // One more, whose TTL ends here and so hides its size.
            for (int i = 0; i <= sizes.length; i++) {
              boolean ends = i == sizes.length;
              rows.add(
                  new Row(
                      way,
                      ip,
                      tcp,
                      arrival,
                      sizes[ends ? random.nextInt(sizes.length) : i],
                      ends ? 1 : random.nextBoolean() ? 2 : 255,
                      random.nextBoolean(),
                      random.nextInt(4),
                      random.nextBoolean() ? 0 : 46,
                      random.nextInt(4) == 0 ? 40 : 2));
            }
          }
        }
      }
    }
    return rows;
  }

  @Test
  void theRowsHaveEveryPairOfValues() {
    List<List<Object>> table = rows().stream().map(Row::values).toList();
    for (int a = 0; a < table.getFirst().size(); a++) {
      for (int b = 0; b < a; b++) {
        assertThat(distinct(table, a, b))
            .as("columns %d and %d", a, b)
            .isEqualTo(distinct(table, a, a) * distinct(table, b, b));
      }
    }
  }

  private static long distinct(List<List<Object>> table, int a, int b) {
    return table.stream().map(row -> List.of(row.get(a), row.get(b))).distinct().count();
  }

  /** XDP runs before GRO, and only in cards, so it gets the rows without offloads. */
  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void packetsAndErrorsAreThoseOfLinux(XdpMode mode) {
    boolean tc = mode == XdpMode.TC;
    List<Row> rows = rows().stream().filter(row -> tc || row.arrival == Arrival.PLAIN).toList();
    Comparison comparison = new Comparison();
    try (ComparedDirectors directors = new ComparedDirectors()) {
      directors.serve(mode);
      for (boolean whole : tc ? BOTH : List.of(false)) {
        if (tc) {
          directors.arrive(whole);
        }
        for (boolean reply : BOTH) {
          for (boolean link : BOTH) {
            directors.narrow(reply, link);
            comparison.client++; // the plane keeps a client's route for some milliseconds
            rows.stream()
                .filter(r -> r.arrival.isWhole() == whole && r.way.reply == reply && r.link == link)
                .forEach(row -> comparison.compare(directors, row));
          }
        }
      }
    }
    assertThat(comparison.differences).as("of %d rows", rows.size()).isEmpty();
    if (tc) {
      assertThat(comparison.merged).containsExactly(Arrival.GRO, Arrival.GSO);
    }
  }

  private static final class Comparison {
    final List<String> differences = new ArrayList<>();

    /** By these the plane got bursts as one frame. */
    final Set<Arrival> merged = EnumSet.noneOf(Arrival.class);

    int client;
    private int port = 2000;

    void compare(ComparedDirectors directors, Row row) {
      port++;
      List<Outcome> wanted = run(flow(directors.linux, row), row);
      ComparedFlow ours = flow(directors.sluice, row);
      List<Outcome> got = run(ours, row);
      if (row.arrival.isBurst() && ours.errors() == 1) {
        merged.add(row.arrival);
      }
      if (!got.equals(wanted) || got.stream().anyMatch(Outcome::isFaulty)) {
        differences.add(row + firstDifference(lines(wanted), lines(got)));
      }
    }

    private ComparedFlow flow(ForwardNet net, Row row) {
      boolean ipv6 = row.ip == Ip.V6;
      String address = (ipv6 ? "2001:db8:c::" : "198.51.100.") + client;
      return new ComparedFlow(net, row.way.method, ipv6, row.tcp, address, port);
    }

    private List<Outcome> run(ComparedFlow flow, Row row) {
      boolean patient = differences.isEmpty(); // else each further one would take its time
      Shape shape = row.shape();
      List<Outcome> steps = new ArrayList<>(flow.open(shape.offloaded(), shape.tos(), patient));
      steps.add(flow.send(row.way.reply, shape, patient));
      return steps;
    }
  }

  private static List<String> lines(List<Outcome> outcomes) {
    return outcomes.stream()
        .flatMap(outcome -> outcome.lines().stream().map(line -> outcome.macs() + " " + line))
        .toList();
  }

  private static String firstDifference(List<String> wanted, List<String> got) {
    int at = 0;
    while (at < Math.min(wanted.size(), got.size())
        && wanted.get(at).equals(got.get(at))
        && !got.get(at).contains(ComparedFlow.FAULT)) {
      at++;
    }
    return "\n  line %d of Linux: %s\n  of the plane: %s\n"
        .formatted(
            at,
            at < wanted.size() ? wanted.get(at) : "nothing",
            at < got.size() ? got.get(at) : "nothing");
  }

  // --- routes -----------------------------------------------------------------------------------

  private static final int CLIENTS = 32;

  /** The addresses in the commands below, of IPv4 and IPv6. */
  private static final Map<String, List<String>> NAMES =
      Map.of(
          "CLIENT", List.of("203.0.113.", "2001:db8:d::"),
          "SOME", List.of("203.0.113.16/28", "2001:db8:d::10/124"),
          "ALL", List.of("0.0.0.0/0", "::/0"),
          "ROUTER", List.of("10.1.0.", "2001:db8:1::"),
          "VIPS", List.of("10.9.9.0/29", "2001:db8:9::/125"),
          "SERVERS", List.of("10.2.0.8/29", "2001:db8:2::10/125"));

  private static final String ROUTERS =
      """
      neigh replace ROUTER2 lladdr 02:5c:00:00:0c:02 dev d0 nud permanent
      neigh replace ROUTER3 lladdr 02:5c:00:00:0c:03 dev d0 nud permanent
      route replace default via ROUTER1
      route add default via ROUTER2 table 100
      """;

  private static final String POLICY =
      "xfrm policy add src ALL dst SOME dir out tmpl src ROUTER254 dst CLIENT1 proto esp level ";

  /** Commands of {@code ip}, and those that undo them. */
  private record Change(String commands, String undo) {
    static Change added(String commands) {
      return new Change(commands, commands.replace(" add ", " del "));
    }

    static Change ofDefault(String way) {
      return new Change("route replace default " + way, "route replace default via ROUTER1");
    }
  }

  private static final Change MULTIPATH =
      Change.ofDefault("nexthop via ROUTER2 nexthop via ROUTER3");

  /** Without keys a policy stops packets, unless its level is {@code use}. */
  private static final Change OPTIONAL_IPSEC = new Change(POLICY + "use", "xfrm policy flush");

  private static final List<Change> CHANGES =
      List.of(
          Change.added("route add SOME via ROUTER2"),
          Change.added("route add CLIENT2 via ROUTER2\nroute add CLIENT3 via ROUTER3"),
          Change.added("route add blackhole SOME"),
          Change.added("route add SOME via ROUTER1 mtu lock 1280"),
          Change.ofDefault("via ROUTER2"),
          Change.ofDefault("via ROUTER1 mtu lock 1280"),
          MULTIPATH,
          new Change(
              "neigh replace ROUTER1 lladdr 02:5c:00:00:0c:09 dev d0 nud permanent",
              "neigh replace ROUTER1 lladdr 02:5c:00:00:0c:01 dev d0 nud permanent"),
          Change.added("rule add to SOME lookup 100"),
          // nftables routes a reply before it gets the VIP; IPVS and the plane do so afterwards.
          Change.added("rule add from VIPS lookup 100\nrule add from SERVERS lookup 100"),
          Change.added("rule add iif d1 lookup 100"),
          Change.added("rule add tos 0x10 lookup 100"),
          Change.added("rule add ipproto tcp lookup 100"),
          new Change(POLICY + "required", "xfrm policy flush"),
          OPTIONAL_IPSEC);

  /** Clients behind the default route, whose connections stay open while the routes change. */
  private static final class Replies {
    final ComparedDirectors directors;
    final boolean ipv6;
    private final List<ComparedFlow> linux;
    private final List<ComparedFlow> sluice;

    Replies(ComparedDirectors directors, boolean ipv6) {
      this.directors = directors;
      this.ipv6 = ipv6;
      run(ROUTERS);
      linux = connect(directors.linux);
      sluice = connect(directors.sluice);
    }

    String expand(String text) {
      String expanded = text;
      for (var name : NAMES.entrySet()) {
        expanded = expanded.replace(name.getKey(), name.getValue().get(ipv6 ? 1 : 0));
      }
      return expanded;
    }

    void run(String commands) {
      directors.ip(ipv6, expand(commands));
      directors.catchUp();
    }

    private List<ComparedFlow> connect(ForwardNet net) {
      List<ComparedFlow> flows = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        String client = expand("CLIENT") + Integer.toString(i + 1, ipv6 ? 16 : 10);
        Method method = i % 2 == 0 ? Method.NAT : Method.FULL_NAT;
        flows.add(new ComparedFlow(net, method, ipv6, true, client, 3000 + i));
        assertThat(flows.getLast().open(false, 0, true)).noneMatch(Outcome::isFaulty);
      }
      return flows;
    }

    /** Of each method there are short and long replies, with two values of TOS. */
    private static Shape shape(int client) {
      return Shape.single((client & 4) == 0 ? 200 : 1340, (client & 2) == 0 ? 0 : 0x10);
    }

    List<Outcome> throughLinux() {
      return IntStream.range(0, CLIENTS)
          .mapToObj(i -> linux.get(i).send(true, shape(i), false))
          .toList();
    }

    /** Waits for those that Linux has delivered or refused. */
    List<Outcome> throughSluice(List<Outcome> wanted) {
      return IntStream.range(0, CLIENTS)
          .mapToObj(i -> sluice.get(i).send(true, shape(i), !wanted.get(i).lines().isEmpty()))
          .toList();
    }

    /** Sends replies until the plane does as Linux does, and then again. Returns what that is. */
    List<Outcome> compare(String after, boolean multipath) {
      List<Outcome> wanted = throughLinux();
      assertThat(wanted).noneMatch(Outcome::isFaulty);
      List<List<Outcome>> rounds = new ArrayList<>();
      Await.until(
          "the plane to do as Linux does after " + expand(after),
          TIMEOUT,
          () -> {
            rounds.add(throughSluice(wanted));
            return multipath
                ? isSpreadLike(rounds.getLast(), wanted)
                : rounds.getLast().equals(wanted);
          },
          () -> firstDifference(lines(wanted), lines(rounds.getLast())));
      assertThat(throughSluice(wanted)).as("again after %s", after).isEqualTo(rounds.getLast());
      return wanted;
    }

    /** The two hash other source addresses, so a client may get another one of the paths. */
    private static boolean isSpreadLike(List<Outcome> got, List<Outcome> wanted) {
      return got.stream()
              .map(Outcome::lines)
              .toList()
              .equals(wanted.stream().map(Outcome::lines).toList())
          && got.stream()
              .map(Outcome::macs)
              .collect(toSet())
              .equals(wanted.stream().map(Outcome::macs).collect(toSet()));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"TC", "NATIVE"})
  void repliesTakeTheWayThatLinuxChooses(XdpMode mode) {
    try (ComparedDirectors directors = new ComparedDirectors()) {
      directors.serve(mode);
      List<Replies> families = BOTH.stream().map(ipv6 -> new Replies(directors, ipv6)).toList();
      for (Replies replies : families) {
        List<Outcome> usual = replies.compare("the start", false);
        for (Change change : CHANGES) {
          replies.run(change.commands);
          List<Outcome> changed = replies.compare(change.commands, change.equals(MULTIPATH));
          assertThat(changed.equals(usual))
              .as("Linux ignores %s", change.commands)
              .isEqualTo(change.equals(OPTIONAL_IPSEC));
          replies.run(change.undo);
          assertThat(replies.compare(change.undo, false)).isEqualTo(usual);
        }
        if (!replies.ipv6) {
          learnPathMtus(replies, usual);
        }
      }
      // At the end, as Linux sends errors when it gives a neighbour up.
      families.forEach(LinuxComparisonTest::confirmNeighbours);
    }
  }

  /** The kernel announces none, and only IPv4's forwarding can be told to use them. */
  private static void learnPathMtus(Replies replies, List<Outcome> usual) {
    for (ForwardNet net : replies.directors.both()) {
      net.director.sysctl("net.ipv4.ip_forward_use_pmtu", "1");
      for (String client : List.of("203.0.113.5", "203.0.113.6")) {
        byte[] echo = Ip4.packet("10.1.0.254", client, Ip4.ICMP, Ip4.icmp(0, 0, 0, new byte[0]));
        net.send(false, Ip4.packet("10.1.0.1", "10.1.0.254", Ip4.ICMP, Ip4.icmp(3, 4, 1000, echo)));
      }
      net.settle(new Received());
    }
    // The plane reads the sysctl at its next tick. Until then, only its slow path applies the MTUs.
    replies.directors.catchUp();
    assertThat(replies.compare("a learned path MTU", false)).isNotEqualTo(usual);
  }

  /** Nobody answers, so a neighbour that the kernel has asked for is never stale again. */
  private static void confirmNeighbours(Replies replies) {
    replies.run(
        """
        neigh replace ROUTER4 lladdr 02:5c:00:00:0c:04 dev d0 nud stale
        neigh replace ROUTER5 lladdr 02:5c:00:00:0c:05 dev d0 nud stale
        neigh replace ROUTER6 lladdr 02:5c:00:00:0c:06 dev d0 nud stale
        neigh replace CLIENT1 lladdr 02:5c:00:00:0c:11 dev d0 nud stale
        route replace default via ROUTER4
        route add SOME via ROUTER5
        route add CLIENT1 dev d0
        route add CLIENT2 via ROUTER7 table 101
        rule add iif d1 lookup 101
        """);
    Set<String> used =
        Set.of("ROUTER4", "ROUTER5", "CLIENT1", "ROUTER7").stream()
            .map(replies::expand)
            .collect(toSet());
    List<Outcome> unawaited = IntStream.range(0, CLIENTS).mapToObj(_ -> NOTHING).toList();
    for (ForwardNet net : replies.directors.both()) {
      Await.until(
          "the kernel to ask for " + used,
          TIMEOUT,
          () -> {
            var _ =
                net.equals(replies.directors.linux)
                    ? replies.throughLinux()
                    : replies.throughSluice(unawaited);
            replies.directors.catchUp();
            return askedFor(net, replies.ipv6).equals(used);
          },
          () -> askedFor(net, replies.ipv6).toString());
    }
  }

  private static final Outcome NOTHING = new Outcome(List.of(), List.of());

  private static Set<String> askedFor(ForwardNet net, boolean ipv6) {
    return net.director
        .ip(ipv6 ? "-6" : "-4", "neigh", "show", "dev", "d0")
        .lines()
        .filter(line -> line.matches(".*(INCOMPLETE|DELAY|PROBE|FAILED).*"))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .collect(toSet());
  }
}
