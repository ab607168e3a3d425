package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Clsact;
import dev.sluice.linux.bpf.IngressOrder;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.plane.xdp.attach.Attachments;
import dev.sluice.plane.xdp.attach.HookPolicy;
import dev.sluice.plane.xdp.attach.PinDirectory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The plane's place among other programs at tc. */
@Tag("netns")
@Tag("xdp")
class TcOrderTest {
  private interface Case {
    void run(Rig rig, Host host, Link eth0);
  }

  private static void onADevice(Case test) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open();
        Rig rig = Rig.open()) {
      Host host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                try (RouteNetlink netlink = RouteNetlink.open()) {
                  test.run(rig, host, netlink.link("eth0").orElseThrow());
                }
                return "";
              });
    }
  }

  @Test
  void aLinkOfAnEarlierDaemonIsMovedAndStaysPinned() throws Exception {
    onADevice((rig, _, eth0) -> {
      Path directory = BpfFs.ROOT.resolve("sluice/test-order-" + ProcessHandle.current().pid());
      var chain = new Tcx(eth0.index(), false);
      int ours = rig.tc().info().id();
      BpfProgram other = rig.tc("sluice_send");
      try (BpfFs fs = BpfFs.open();
          BpfLink _ = chain.attach(other, Tcx.Place.FIRST)) {
        fs.makeDirectories(directory);
        var last =
            new Attachments(
                HookPolicy.of(Rig.options(), List.of(), PinDirectory.none()),
                rig.plane.maps(),
                fs,
                directory);
        try {
          for (Tcx.Place place : List.of(Tcx.Place.LAST, Tcx.Place.FIRST, Tcx.Place.LAST)) {
            try (var daemon =
                new Attachments(
                    HookPolicy.of(Rig.options(), List.of(), PinDirectory.none()),
                    rig.plane.maps(),
                    fs,
                    directory)) {
              daemon.reconcile(List.of(eth0));
              daemon.place(place);
              daemon.arrange();
            }
            assertThat(place == Tcx.Place.FIRST ? chain.programs() : chain.programs().reversed())
                .containsExactly(ours, other.info().id());
          }
        } finally {
          last.detachAll();
          boolean _ = fs.removeDirectory(directory);
        }
        assertThat(chain.programs()).containsExactly(other.info().id());
      }
    });
  }

  @Test
  void filtersAtClsactAreOrderedByPriority() throws Exception {
    onADevice((rig, host, eth0) -> {
      assertThat(IngressOrder.of(eth0.index())).isEmpty();
      Clsact.attachIngress(rig.tc(), eth0.index());
      for (String pref : List.of("2000", "1")) {
        host.exec(
            "tc",
            "filter",
            "add",
            "dev",
            "eth0",
            "ingress",
            "pref",
            pref,
            "bpf",
            "bytecode",
            "1,6 0 0 0");
      }
      IngressOrder order = IngressOrder.of(eth0.index()).orElseThrow();
      assertThat(order.tcx()).isFalse();
      assertThat(IngressOrder.names(order.before())).isEqualTo("tc filter 'bpf' (pref 1)");
      assertThat(IngressOrder.names(order.after())).isEqualTo("tc filter 'bpf' (pref 2000)");
    });
  }
}
