package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.netlink.RoutingTableSummary;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.DefaultRoutePublisher;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients behind the default route share a lookup, as long as each would get the same answer. */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class DefaultRoutePublisherTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CLIENTS = 64;
  private static final int NOT_SENT = -1;

  /** A director with two routers, whose MACs end in 2 and 3. The default route has the first. */
  private record Director(LabHost host, DetachedPlane plane, boolean ipv6) {
    String router(int number) {
      return (ipv6 ? "2001:db8:1::" : "172.29.97.") + number;
    }

    /** Each in a network of its own. */
    String client(int number) {
      return ipv6 ? "2001:%x::7".formatted(0x100 + number) : "10." + number + ".0.7";
    }

    /** The networks of 16 clients, from this one on. */
    String sixteen(int first) {
      return ipv6 ? "2001:%x::/28".formatted(0x100 + first) : "10." + first + ".0.0/12";
    }

    void ip(String words) {
      host.ip(
          Stream.concat(Stream.of(ipv6 ? "-6" : "-4"), Stream.of(words.split(" ", -1)))
              .toArray(String[]::new));
    }

    Rig.Outcome send(String from, int port, String to, int toPort, int flags, int data) {
      return Rig.run(
          plane.tc(),
          ipv6
              ? Ip6.frame(
                  Ip6.packet(from, to, Ip6.TCP, 64, Ip6.tcp(from, port, to, toPort, flags, data)))
              : Ip4.frame(
                  Ip4.packet(from, to, Ip4.TCP, Ip4.tcp(from, port, to, toPort, flags, data))));
    }

    String server() {
      return ipv6 ? "2001:db8:2::11" : "172.29.98.11";
    }

    void connect() {
      String vip = ipv6 ? "2001:db8:9::9" : "192.0.2.10";
      var server = new Real(new RealKey(Rig.ip(server()), 80), 1, ForwardingMethod.NAT);
      plane.plane().maps().programs().enableIpv6();
      plane.apply(Rig.table(Rig.key(Protocol.TCP, vip, 80), "rr", List.of(server)));
      for (int i = 0; i < CLIENTS; i++) {
        send(client(i), 1024, vip, 80, Frame.SYN, 0);
        send(client(i), 1024, vip, 80, Frame.ACK, 0);
      }
    }

    /** The router of each client's reply. */
    List<Integer> routers(int data) {
      return routers(Frame.ACK, data);
    }

    List<Integer> routers(int flags, int data) {
      return IntStream.range(0, CLIENTS)
          .mapToObj(i -> send(server(), 80, client(i), 1024, flags, data))
          .map(out -> out.forwarded(Rig.Hook.TC) ? out.server() : NOT_SENT)
          .toList();
    }

    /** After a tick, these clients have that router and all others the first. */
    void expect(String what, int from, int to, int router) {
      plane.refreshNetwork();
      await(what, from, to, router, plane::refreshNetwork);
    }

    void await(String what, int from, int to, int router, Runnable tick) {
      Await.until(
          what,
          TIMEOUT,
          () -> {
            tick.run();
            return routers(ipv6 ? 1440 : 1460).equals(routers(from, to, router));
          });
    }

    static List<Integer> routers(int from, int to, int router) {
      return IntStream.range(0, CLIENTS).mapToObj(i -> i >= from && i < to ? router : 2).toList();
    }
  }

  private static void with(boolean ipv6, Consumer<Director> test) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.97.1/24");
      host.sysctl("net.ipv4.ip_forward", "1");
      host.sysctl("net.ipv6.conf.all.forwarding", "1");
      host.ip("addr", "add", "2001:db8:1::1/64", "dev", "eth0", "nodad");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                try (PlaneLender planes = new PlaneLender();
                    DetachedPlane plane = planes.detached(Rig.options())) {
                  Director d = new Director(host, plane, ipv6);
                  for (int i = 2; i <= 3; i++) {
                    d.ip(
                        "neigh add %s lladdr 02:00:00:00:00:0%d dev eth0"
                            .formatted(d.router(i), i));
                  }
                  d.ip("route add default via " + d.router(2));
                  d.connect();
                  test.accept(d);
                }
                return "";
              });
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientsWithAnotherRouteKeepIt(boolean ipv6) throws Exception {
    with(
        ipv6,
        d -> {
          d.expect("the default route", 0, 0, 2);
          d.ip("route add " + d.client(5) + " via " + d.router(3));
          d.expect("a host route", 5, 6, 3);
          d.ip("route del " + d.client(5));
          d.ip("route add blackhole " + d.sixteen(16));
          d.expect("a blackhole", 16, 32, NOT_SENT);
          d.ip("route del " + d.sixteen(16));

          d.ip("route add default via " + d.router(3) + " table 7");
          d.ip("rule add pref 7 to " + d.sixteen(32) + " table 7");
          d.expect("a rule for clients", 32, 48, 3);
          d.ip("rule del pref 7");
          d.ip("rule add pref 7 iif lo table 7");
          d.expect("a rule for the device", 0, CLIENTS, 3);
          d.ip("rule del pref 7");

          String half = ipv6 ? "8000::/1" : "128.0.0.0/1";
          d.ip("route add " + half + " via " + d.router(3));
          d.expect("a route for all stand-ins", 0, 0, 2);
          d.ip("route del " + half);

          d.ip(
              "route replace default nexthop via %s nexthop via %s"
                  .formatted(d.router(2), d.router(3)));
          Await.until(
              "both next hops",
              TIMEOUT,
              () -> {
                d.plane.refreshNetwork();
                List<Integer> routers = d.routers(0);
                List<Integer> ofStages = d.routers(Frame.SYN | Frame.ACK, 0);
                return routers.containsAll(List.of(2, 3)) && routers.equals(ofStages);
              });
        });
  }

  /** Only a daemon that misses a notification can show which replies share a lookup. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fullSizeRepliesShareALookupButOnlyWhileTheDaemonLives(boolean ipv6) throws Exception {
    with(
        ipv6,
        d -> {
          PlaneMaps maps = d.plane.plane().maps();
          var clock = new PlaneClock(maps, false);
          try (var deaf =
              new DefaultRoutePublisher(
                  maps.map("default_routes").mmap(), maps.config, clock::now)) {
            deaf.tick();
            d.ip("route add " + d.sixteen(16) + " via " + d.router(3));
            d.await("one lookup for all", 0, 0, 2, deaf::tick);
            if (!ipv6) {
              d.host.sysctl("net.ipv4.ip_forward_use_pmtu", "1");
              d.await("a lookup for each path MTU", 16, 32, 3, deaf::tick);
              d.host.sysctl("net.ipv4.ip_forward_use_pmtu", "0");
              d.await("one lookup again", 0, 0, 2, deaf::tick);
            }
            d.await("the end of the lease", 16, 32, 3, () -> {});
          }
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOutlineSaysWhenClientsDifferOtherwise(boolean ipv6) throws Exception {
    with(
        ipv6,
        d -> {
          try (var reader = new RoutingTableSummary.Reader(100);
              var impatient = new RoutingTableSummary.Reader(1)) {
            assertThat(reader.read(ipv6).orElseThrow().uniform()).isTrue();
            d.ip("rule add pref 7 ipproto tcp table 7");
            assertThat(reader.read(ipv6).orElseThrow().uniform()).as("by protocol").isFalse();
            d.ip("rule del pref 7");
            d.ip("route add default dev eth0 table 7");
            assertThat(reader.read(ipv6).orElseThrow().uniform()).as("on the link").isFalse();
            assertThat(impatient.read(ipv6)).isEmpty();
            assertThat(impatient.read(ipv6)).isEmpty();
          }
        });
  }
}
