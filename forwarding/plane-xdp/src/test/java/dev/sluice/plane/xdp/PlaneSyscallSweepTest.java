package dev.sluice.plane.xdp;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.testing.SyscallSweep;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.maps.PlanePrograms.Part;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * The plane starts, reloads, is adopted by another daemon and stops while its system calls fail.
 * Its programs are loaded in advance, because the verifier would take seconds in each run.
 */
@Tag("netns")
@Tag("xdp")
@Isolated
class PlaneSyscallSweepTest {
  private static final ServiceTable.RealKey PEER =
      new ServiceTable.RealKey(Rig.ip("10.77.0.2"), 80);
  private static final ServiceTable.RealKey LOCAL =
      new ServiceTable.RealKey(Rig.ip("10.77.0.1"), 80);

  private static final ServiceTable DIRECT =
      Rig.table(Rig.WEB, "rr", List.of(new ServiceTable.Real(PEER, 1, ForwardingMethod.DR)));

  /** NAT with a server on this host needs the programs on the loopback and at the egress. */
  private static final ServiceTable NAT =
      Rig.table(
          Rig.WEB,
          "rr",
          List.of(
              new ServiceTable.Real(PEER, 1, ForwardingMethod.NAT),
              new ServiceTable.Real(LOCAL, 1, ForwardingMethod.NAT)));

  private static final int ETH0 = 50;

  @Test
  @Tag("rest")
  @Timeout(300)
  void someFailingCalls() {
    new SyscallSweep(1, PlaneSyscallSweepTest::lifeCycle).slice(12);
  }

  @Test
  @Tag("long")
  @Timeout(3600)
  void everyFailingCall() {
    new SyscallSweep(4, PlaneSyscallSweepTest::lifeCycle).all();
  }

  private static void lifeCycle(SyscallSweep.Run run) {
    run.expect("stopped", () -> true, PlaneSyscallSweepTest::attachments);
    AtomicReference<XdpPlane> plane = new AtomicReference<>();
    PlaneLender planes = new PlaneLender();
    try (planes) {
      try {
        run.step("start");
        run.attemptTwice(() -> {
          planes.close(); // A failed attempt returns its programs.
          plane.set(planes.open(Rig.options()));
        });
        applyAndExpect(run, "started", plane.get(), DIRECT);
        if (run.isLearning()) {
          // A start whose probe of the verifier fails loads these, and they stay for later runs.
          run.perform(() -> plane.get().maps().programs().ensureLoaded(Part.portableParts()));
        }

        run.step("reload");
        applyAndExpect(run, "reloaded", plane.get(), NAT);

        run.step("adoption");
        run.perform(plane.getAndSet(null)::close);
        run.attemptTwice(() -> plane.set(planes.open(Rig.options())));
        applyAndExpect(run, "reloaded", plane.get(), NAT);

        run.step("stop");
      } finally {
        run.everySecond(null);
        if (plane.get() != null) {
          run.perform(plane.get()::remove);
        }
        run.perform(TemporarySysctls::revertAll);
      }
      run.expect("stopped", () -> true, PlaneSyscallSweepTest::attachments);
    }
  }

  private static void applyAndExpect(
      SyscallSweep.Run run, String name, XdpPlane plane, ServiceTable table) {
    run.everySecond(plane::tick);
    run.attemptTwice(() -> {
      plane.configure(PlaneSpec.NONE);
      var _ = plane.apply(table);
    });
    run.expect(name, () -> true, () -> attachments() + forwarding(plane));
    run.everySecond(null);
  }

  private static String attachments() {
    var text = new StringBuilder();
    for (int ifindex : List.of(1, ETH0)) {
      for (boolean egress : List.of(false, true)) {
        text.append(
            "device %d, egress %b: %d tcx, clsact %b%n"
                .formatted(
                    ifindex,
                    egress,
                    new TcxChain(ifindex, egress).programs().size(),
                    ClsactFilter.isAttached(ifindex, egress)));
      }
    }
    try (BpfFs fs = BpfFs.open()) {
      // The pin of a program only makes the next start faster.
      fs.list(PinDirectory.path(Rig.options().instance())).stream()
          .filter(pin -> !pin.startsWith("map-program-"))
          .forEach(pin -> text.append(pin).append('\n'));
    }
    return text.append("accept_local ")
        .append(Sysctl.read("net.ipv4.conf.lo.accept_local"))
        .append('\n')
        .toString();
  }

  /** Returns the plane's own status, and the MAC addresses to which it sends new connections. */
  private static String forwarding(XdpPlane plane) {
    var text = new StringBuilder();
    plane.status().interfaces().forEach(a -> text.append(a.name() + " " + a.hook() + "\n"));
    Set<Integer> servers = new TreeSet<>();
    for (int i = 0; i < 4; i++) {
      Rig.Outcome outcome =
          Rig.run(
              plane.maps().program("sluice_tc"),
              Frame.tcp().from("198.51.100.7", 1024 + i).bytes());
      if (outcome.forwarded(Rig.Hook.TC)) {
        servers.add(outcome.server());
      }
    }
    return text.append("forwarded to ").append(servers).toString();
  }
}
