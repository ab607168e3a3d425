package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.packet.Rounds.Kind;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.List;
import java.util.Map;

/**
 * Nanoseconds in the programs at tc and at XDP, in the same rounds, for IPv4. The plane has a
 * service of each method, so a packet for no service might be a server's reply. Root.
 */
public final class HooksBench {
  private static final int CLIENTS = 1 << 14;

  private HooksBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    TestRunNetwork.around(() -> measure(run));
  }

  private static void measure(Run run) {
    try (DetachedPlane plane = PacketBench.plane(1 << 19, ForwardingMethod.values());
        PacketSender toTc = PacketSender.open(plane.plane(), Hook.TC, 64, 64);
        PacketSender toXdp = PacketSender.open(plane.plane(), Hook.XDP, 64, 64);
        Table table = run.table("packet", "tc, ns", "XDP, ns", "tc / XDP")) {
      Rounds tc = new Rounds(plane, toTc, 0);
      Rounds xdp = new Rounds(plane, toXdp, 0);
      List<Candidate> packets = packets(plane.tc());
      tc.establish(packets, CLIENTS);
      for (Candidate atTc : packets) {
        var atXdp = new Candidate(atTc.name(), plane.xdp(), atTc.kind(), atTc.frame());
        Figures net =
            Figures.inTurn(
                1,
                run.number(31, 9),
                Map.of(
                    "tc", () -> tc.blockAtRandom(atTc, CLIENTS),
                    "XDP", () -> xdp.blockAtRandom(atXdp, CLIENTS)));
        table.row(atTc.name(), net.inner("tc"), net.inner("XDP"), net.ratio("tc", "XDP"));
      }
    }
  }

  private static List<Candidate> packets(BpfProgram program) {
    return List.of(
        new Candidate("direct routing", program, Frames.request(ForwardingMethod.DR, false)),
        new Candidate("NAT request", program, Frames.request(ForwardingMethod.NAT, false)),
        new Candidate("NAT reply", program, Kind.ANSWERS, Frames.answer(false)),
        new Candidate("full NAT request", program, Frames.request(ForwardingMethod.FULLNAT, false)),
        new Candidate("not for sluice", program, Kind.FOREIGN, Frames.stranger(false)));
  }
}
