package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replies follow the routing table, although routes are cached. */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class ReplyRouteTest {
  private static final int CLIENTS = 2000;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int NOT_SENT = -1;

  /** By turns in 10.8.0.0/16 and 10.9.0.0/16. */
  private static String client(int number) {
    return "10." + (8 + number % 2) + "." + number / 250 + "." + (1 + number % 250);
  }

  /** Whether the replies to the two networks go to the MACs with these last bytes. */
  private static boolean repliesGoTo(DetachedPlane plane, int... routers) {
    for (int i = 0; i < CLIENTS; i++) {
      Frame reply = Frame.tcp().from("10.2.0.11", 80).at(client(i), 1024).flags(Frame.ACK);
      Rig.Outcome out = Rig.run(plane.tc(), reply.bytes());
      if ((out.forwarded(Rig.Hook.TC) ? out.server() : NOT_SENT) != routers[i % 2]) {
        return false;
      }
    }
    return true;
  }

  private static void router(LabHost host, String address, int mac) {
    host.ip("neigh", "replace", address, "lladdr", "02:00:00:00:00:0" + mac, "dev", "eth0");
  }

  @Test
  void repliesFollowRoutesAndNeighbours() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.97.1/24");
      host.sysctl("net.ipv4.ip_forward", "1");
      router(host, "172.29.97.2", 2);
      router(host, "172.29.97.3", 3);
      host.ip("route", "add", "10.8.0.0/15", "via", "172.29.97.2");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                try (PlaneLender planes = new PlaneLender();
                    DetachedPlane plane = planes.detached(Rig.options())) {
                  connect(plane);
                  changeRoutes(host, plane);
                }
                return "";
              });
    }
  }

  private static void connect(DetachedPlane plane) {
    var server = new Real(new RealKey(Rig.ip("10.2.0.11"), 80), 1, ForwardingMethod.NAT);
    plane.apply(Rig.table(Rig.WEB, "rr", List.of(server)));
    for (int i = 0; i < CLIENTS; i++) {
      Rig.run(plane.tc(), Frame.tcp().from(client(i), 1024).flags(Frame.SYN).bytes());
      Rig.run(plane.tc(), Frame.tcp().from(client(i), 1024).flags(Frame.ACK).bytes());
    }
  }

  private static void changeRoutes(LabHost host, DetachedPlane plane) {
    Await.until("the first route", TIMEOUT, () -> repliesGoTo(plane, 2, 2));

    host.ip("route", "add", "10.9.0.0/16", "via", "172.29.97.3");
    Await.until("a route beside a busy one", TIMEOUT, () -> repliesGoTo(plane, 2, 3));
    for (int i = 0; i < 5; i++) {
      assertThat(repliesGoTo(plane, 2, 3)).as("clients whose routes have the same slot").isTrue();
    }

    router(host, "172.29.97.2", 4);
    Await.until("a new MAC", TIMEOUT, () -> repliesGoTo(plane, 4, 3));

    host.ip("route", "replace", "blackhole", "10.9.0.0/16");
    Await.until("a blackhole", TIMEOUT, () -> repliesGoTo(plane, 4, NOT_SENT));
  }
}
