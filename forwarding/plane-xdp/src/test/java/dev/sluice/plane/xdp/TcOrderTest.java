package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.linux.bpf.IngressProgramOrder;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.plane.xdp.attach.AttachmentManager;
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
    void run(Rig rig, LabHost host, Link eth0);
  }

  private static void onADevice(Case test) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open();
        Rig rig = Rig.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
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
      var chain = new TcxChain(eth0.index(), false);
      int ours = rig.tc().info().id();
      BpfProgram other = rig.tc("sluice_send");
      try (BpfFs fs = BpfFs.open();
          BpfLink _ = chain.attach(other, TcxChain.Position.FIRST)) {
        fs.makeDirectories(directory);
        var last =
            new AttachmentManager(
                HookPolicy.of(Rig.options(), List.of(), PinDirectory.none()),
                rig.plane.maps(),
                fs,
                directory);
        try {
          for (TcxChain.Position place :
              List.of(TcxChain.Position.LAST, TcxChain.Position.FIRST, TcxChain.Position.LAST)) {
            try (var daemon =
                new AttachmentManager(
                    HookPolicy.of(Rig.options(), List.of(), PinDirectory.none()),
                    rig.plane.maps(),
                    fs,
                    directory)) {
              daemon.reconcile(List.of(eth0));
              daemon.setTcxPosition(place);
              daemon.repositionLinks();
            }
            assertThat(
                    place == TcxChain.Position.FIRST
                        ? chain.programs()
                        : chain.programs().reversed())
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
      assertThat(IngressProgramOrder.of(eth0.index())).isEmpty();
      ClsactFilter.attachIngress(rig.tc(), eth0.index());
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
      IngressProgramOrder order = IngressProgramOrder.of(eth0.index()).orElseThrow();
      assertThat(order.tcx()).isFalse();
      assertThat(IngressProgramOrder.names(order.before())).isEqualTo("tc filter 'bpf' (pref 1)");
      assertThat(IngressProgramOrder.names(order.after())).isEqualTo("tc filter 'bpf' (pref 2000)");
    });
  }
}
