package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.RtnetlinkMonitor;
import dev.sluice.linux.netlink.XdpFeatures;
import dev.sluice.lvs.DataPlane.Attachment;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.attach.AttachmentManager;
import dev.sluice.plane.xdp.attach.DeviceAttachmentMonitor;
import dev.sluice.plane.xdp.attach.HookPolicy;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.options.XdpMode;
import dev.sluice.plane.xdp.route.NextHopResolver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs on a real device, which is said to be a network card. */
@Tag("netns")
@Tag("xdp")
class AttachmentManagerTest {
  @AutoClose private final PlaneLender planes = new PlaneLender();

  @Test
  void aCardThatGetsVlansChangesItsHookAndBack() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ethtool").isPresent(), "needs ethtool");
    try (Lab lab = Lab.open();
        Rig rig = Rig.open()) {
      VirtualSwitch lan = lab.segment("lan");
      LabHost host = lan.join(lab.host("director"), "172.29.98.1/24");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
                  Link eth0 = netlink.link("eth0").orElseThrow();
                  // A veth takes no frames while nobody at its other end polls for them.
                  assertThat(XdpFeatures.of(eth0)).isEqualTo(new XdpFeatures(true, false));
                  lan.emulatePhysicalNic(host, "eth0");
                  changeHooks(rig, eth0);
                }
                return "";
              });
    }
  }

  private static HookPolicy policy(XdpMode mode) {
    return HookPolicy.of(Rig.options(mode), List.of("eth0"), PinDirectory.none());
  }

  @Test
  void nativeXdpIsInheritedUntilTheConfigurationEndsIt() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      int eth0 = host.ifindex("eth0");
      try {
        Object _ =
            NetworkNamespace.in(
                host.namespaceFile(),
                () -> {
                  inherit(eth0);
                  return "";
                });
      } finally {
        PlaneDaemon.unpin(host);
      }
    }
  }

  private void inherit(int eth0) {
    try (XdpPlane first = planes.open(Rig.options())) {
      assertThat(reload(first).hook()).isEqualTo("tcx");
      assertThat(reload(first, "eth0").hook()).isEqualTo("xdp-native");
    }
    try (XdpPlane next = planes.open(Rig.options())) {
      assertThat(reload(next).reason()).startsWith("inherited");
      assertThat(reload(next, "eth0").reason()).startsWith("chosen by native_xdp");
      assertThat(BpfProgram.onXdpOf(eth0)).isNotNull();
      assertThat(reload(next).hook()).isEqualTo("tcx");
      assertThat(BpfProgram.onXdpOf(eth0)).isNull();
    }
  }

  @Test
  void aDetachedLinkIsAttachedAgainByTheNextTick() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      int eth0 = host.ifindex("eth0");
      try {
        Object _ =
            NetworkNamespace.in(
                host.namespaceFile(),
                () -> {
                  detachAndTick(eth0);
                  return "";
                });
      } finally {
        PlaneDaemon.unpin(host);
      }
    }
  }

  private void detachAndTick(int eth0) throws IOException {
    var chain = new TcxChain(eth0, false);
    try (XdpPlane plane = planes.open(Rig.options())) {
      assertThat(reload(plane).hook()).isEqualTo("tcx");
      detach("tcx", eth0);
      assertThat(chain.programs()).isEmpty();
      plane.tick();
      assertThat(chain.programs()).hasSize(1);
      assertThat(plane.status().interfaces().getFirst().hook()).isEqualTo("tcx");

      assertThat(reload(plane, "eth0").hook()).isEqualTo("xdp-native");
      detach("xdp-native", eth0);
      assertThat(BpfProgram.onXdpOf(eth0)).isNull();
      plane.tick();
      assertThat(BpfProgram.onXdpOf(eth0)).isNotNull();
      assertThat(chain.programs()).hasSize(1);

      // Another program takes the hook, so the plane must not claim it.
      detach("xdp-native", eth0);
      try (BpfLink _ =
          BpfLink.attachXdp(plane.maps().program("sluice_idle"), eth0, BpfLink.Mode.NATIVE)) {
        plane.tick();
        assertThat(plane.status().interfaces().getFirst().hook()).isNotEqualTo("xdp-native");
      }
    }
  }

  /** Detaches a pinned link of this namespace's plane, as {@code bpftool link detach} does. */
  private static void detach(String hook, int ifindex) throws IOException {
    String prefix = Files.getAttribute(Path.of("/proc/thread-self/ns/net"), "unix:ino") + "-";
    Path planes = BpfFs.ROOT.resolve("sluice");
    try (BpfFs fs = BpfFs.open()) {
      String ours =
          fs.list(planes).stream().filter(n -> n.startsWith(prefix)).findAny().orElseThrow();
      Path pin = planes.resolve(ours).resolve("link-" + hook + "-" + ifindex);
      try (BpfLink link = BpfLink.adopt(fs.get(pin).orElseThrow())) {
        link.detach();
      }
    }
  }

  private static Attachment reload(XdpPlane plane, String... nativeXdp) {
    plane.configure(new PlaneSpec(List.of(), 0, 0, 0, false, false, List.of(), List.of(nativeXdp)));
    var _ = plane.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
    return plane.status().interfaces().getFirst();
  }

  private static void changeHooks(Rig rig, Link eth0) {
    Path directory = BpfFs.ROOT.resolve("sluice/test-" + ProcessHandle.current().pid());
    try (BpfFs fs = BpfFs.open()) {
      fs.makeDirectories(directory);
      AttachmentManager all =
          new AttachmentManager(policy(XdpMode.AUTO), rig.plane.maps(), fs, directory);
      try {
        Link card = like(eth0, null, 0);
        Link vlan = like(card, "vlan", card.index());
        for (int i = 0; i < 2; i++) {
          all.reconcile(List.of(card));
          assertThat(all.status()).extracting(Attachment::hook).containsExactly("xdp-native");
          assertThat(all.xdpDevices()).containsExactly(card.index());
          assertThat(BpfProgram.onXdpOf(card.index()))
              .extracting(BpfProgram.ProgramInfo::name)
              .isEqualTo("sluice_xdp");

          all.reconcile(List.of(card, vlan));
          Attachment now = all.status().getFirst();
          assertThat(now.hook()).isEqualTo("tcx");
          assertThat(now.reason()).contains("carries VLANs").doesNotContain("XDP program");
          assertThat(all.xdpDevices()).isEmpty();
          assertThat(BpfProgram.onXdpOf(card.index()))
              .as("detaching would reset the link")
              .extracting(BpfProgram.ProgramInfo::name)
              .isEqualTo("sluice_idle");
        }
        all.detachAll();
        assertThat(BpfProgram.onXdpOf(card.index())).isNull();
      } finally {
        all.detachAll();
        boolean _ = fs.removeDirectory(directory);
      }
    }
  }

  /** No event tells when another program has left the hook that was asked for. */
  @Test
  void aRefusedDeviceSaysSoAndIsTriedAgain() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open();
        Rig other = Rig.open();
        Rig rig = Rig.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                occupyAndLeave(other, rig);
                return "";
              });
    }
  }

  /** Kernels before Linux 6.6 have only this hook. */
  @Test
  void aFilterThatWasDeletedWithItsQdiscIsAttachedAgainByTheNextTick() throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    try (Lab lab = Lab.open();
        Rig rig = Rig.open()) {
      LabHost host = lab.segment("lan").join(lab.host("director"), "172.29.98.1/24");
      int eth0 = host.ifindex("eth0");
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                // The kernel refuses a second tcx link with the same program, so the plane falls
                // back.
                try (BpfLink _ = BpfLink.attachTcxIngress(rig.tc(), eth0);
                    NextHopResolver hops = NextHopResolver.open(_ -> {});
                    DeviceAttachmentMonitor devices =
                        new DeviceAttachmentMonitor(
                            policy(XdpMode.TC), rig.plane.maps(), PinDirectory.none(), hops)) {

                  devices.attach(false);
                  assertThat(ClsactFilter.isAttached(eth0, false)).isTrue();
                  host.run("tc", "qdisc", "delete", "dev", "eth0", "clsact").orThrow();
                  assertThat(ClsactFilter.isAttached(eth0, false)).isFalse();
                  devices.tick();
                  assertThat(devices.status()).anyMatch(Attachment::refused);
                  devices.refresh(false);
                  assertThat(ClsactFilter.isAttached(eth0, false)).isTrue();
                  assertThat(devices.status()).noneMatch(Attachment::refused);
                  devices.detachAll();
                }
                return "";
              });
    }
  }

  private static void occupyAndLeave(Rig other, Rig rig) {
    HookPolicy generic = policy(XdpMode.GENERIC);
    try (RtnetlinkClient netlink = RtnetlinkClient.open();
        NextHopResolver hops =
            new NextHopResolver(RtnetlinkClient.open(), RtnetlinkMonitor.open(), _ -> {});
        AttachmentManager occupant =
            new AttachmentManager(generic, other.plane.maps(), null, BpfFs.ROOT);
        DeviceAttachmentMonitor devices =
            new DeviceAttachmentMonitor(generic, rig.plane.maps(), PinDirectory.none(), hops)) {
      occupant.reconcile(List.of(netlink.link("eth0").orElseThrow()));
      devices.attach(false);
      assertThat(devices.status())
          .filteredOn(Attachment::refused)
          .extracting(Attachment::name)
          .containsExactly("eth0");

      occupant.detachAll();
      for (int second = 0; second < 5; second++) {
        devices.tick();
        devices.refresh(false);
      }
      assertThat(devices.status())
          .noneMatch(Attachment::refused)
          .anyMatch(a -> a.name().equals("eth0") && a.hook() != null);
      devices.detachAll();
    }
  }

  /** A driver that takes no program with long packets, as veth does beyond 3,506 bytes. */
  @ParameterizedTest
  @EnumSource(names = {"AUTO", "NATIVE"})
  void aCardWithTooLongPacketsIsServedAtTcUntilTheyAreShorter(XdpMode mode) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ethtool").isPresent(), "needs ethtool");
    try (Lab lab = Lab.open();
        Rig rig = Rig.open()) {
      VirtualSwitch lan = lab.segment("lan");
      LabHost host = lan.join(lab.host("director"), "172.29.98.1/24");
      lan.emulatePhysicalNic(host, "eth0");
      mtu(lan, host, 9000);
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                shorten(rig, mode, () -> mtu(lan, host, 1500));
                return "";
              });
    }
  }

  private static void mtu(VirtualSwitch lan, LabHost host, int bytes) {
    lan.mtu(bytes);
    host.ip("link", "set", "eth0", "mtu", String.valueOf(bytes));
  }

  private static void shorten(Rig rig, XdpMode mode, Runnable shorten) {
    Path directory = BpfFs.ROOT.resolve("sluice/test-" + ProcessHandle.current().pid());
    try (BpfFs fs = BpfFs.open();
        RtnetlinkClient netlink = RtnetlinkClient.open()) {
      fs.makeDirectories(directory);
      AttachmentManager all = new AttachmentManager(policy(mode), rig.plane.maps(), fs, directory);
      try {
        all.reconcile(List.of(like(netlink.link("eth0").orElseThrow(), null, 0)));
        Attachment now = all.status().getFirst();
        assertThat(now.hook()).isEqualTo("tcx");
        assertThat(now.reason())
            .contains("xdp-native was refused", "MTU of 9000", "ip link set dev eth0 mtu 1500");
        shorten.run();
        all.reconcile(List.of(like(netlink.link("eth0").orElseThrow(), null, 0)));
        assertThat(all.status()).extracting(Attachment::hook).containsExactly("xdp-native");
      } finally {
        all.detachAll();
        boolean _ = fs.removeDirectory(directory);
      }
    }
  }

  /** A copy of another kind; one above another device gets a number that no device has. */
  private static Link like(Link link, @Nullable String kind, int lower) {
    return Link.of(lower == 0 ? link.index() : 4000)
        .name(link.name())
        .kind(kind)
        .mac(link.mac())
        .flags(link.flags())
        .mtu(link.mtu())
        .vlan(lower == 0 ? null : new Link.Vlan(20, true))
        .lowerIndex(lower)
        .arpType(lower == 0 ? link.arpType() : 0) // no program for that one
        .build();
  }
}
