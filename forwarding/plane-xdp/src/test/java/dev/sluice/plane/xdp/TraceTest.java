package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PacketTraceBatch.Filter;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A trace shows the verdicts of packets that match its filter, and no others. */
@Tag("xdp")
class TraceTest {

  @ParameterizedTest
  @EnumSource
  void tracedPacketsShowVerdictAndServer(Hook hook) {
    Filter one = new Filter(new Prefix(Rig.ip("198.51.100.7"), 32), 80, false);
    try (Rig rig = Rig.open()) {
      rig.apply(
          Rig.table(
              Rig.WEB, "rr", List.of(new Real(Rig.real(11, 1).key(), 1, ForwardingMethod.NAT))));
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 1).flags(Frame.SYN));
      PacketTraceBatch before = rig.plane.trace(one, -1);
      assertThat(before.packets()).isEmpty();
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 2).flags(Frame.SYN));
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.8", 2).flags(Frame.SYN));
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 3).flags(Frame.ACK));
      PacketTraceBatch seen = rig.plane.trace(one, before.lastSequence());
      assertThat(seen.packets())
          .extracting(PacketTraceBatch.Packet::sourcePort)
          .containsExactly(2, 3);
      PacketTraceBatch.Packet first = seen.packets().getFirst();
      assertThat(first.verdict()).isEqualTo(Verdict.FORWARDED.label());
      assertThat(first.destination()).isEqualTo(Rig.ip("192.0.2.10"));
      assertThat(first.destinationPort()).isEqualTo(80);
      assertThat(first.service()).isEqualTo(Rig.WEB);
      assertThat(first.real()).isEqualTo(Rig.real(11, 1).key());
      assertThat(first.bytes()).isEqualTo(40);
      assertThat(seen.packets().getLast().verdict()).isEqualTo(Verdict.NO_CONNECTION.label());
      assertThat(rig.plane.trace(one, seen.lastSequence()).packets()).isEmpty();
    }
  }

  /** A colleague's trace takes nothing from ours, and adds nothing. */
  @ParameterizedTest
  @EnumSource
  void eachWatcherHasHisPackets(Hook hook) {
    Filter client = new Filter(new Prefix(Rig.ip("198.51.100.7"), 32), 0, false);
    Filter port = new Filter(null, 81, false);
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
      int first = rig.plane.trace(client, -1).lastSequence();
      int second = rig.plane.trace(port, -1).lastSequence();
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 2).flags(Frame.SYN));
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.8", 81).flags(Frame.SYN));
      assertThat(rig.plane.trace(client, first).packets())
          .extracting(PacketTraceBatch.Packet::sourcePort)
          .containsExactly(2);
      PacketTraceBatch other = rig.plane.trace(port, second);
      assertThat(other.packets())
          .extracting(PacketTraceBatch.Packet::sourcePort)
          .containsExactly(81);
      assertThat(rig.plane.trace(port, other.lastSequence()).packets()).isEmpty();
    }
  }

  /** Whether there is a way back is the routing table's business, which is asked last. */
  @ParameterizedTest
  @EnumSource
  void anAnswerShowsWhatBecameOfIt(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(
          Rig.table(
              Rig.WEB, "rr", List.of(new Real(Rig.real(11, 1).key(), 1, ForwardingMethod.NAT))));
      PacketTraceBatch before = rig.plane.trace(new Filter(null, 0, false), -1);
      var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 2).flags(Frame.SYN));
      Map<String, Long> counted = rig.plane.status().verdicts();
      var _ =
          rig.send(
              hook,
              Frame.tcp().from("10.2.0.11", 80).at("198.51.100.7", 2).flags(Frame.SYN | Frame.ACK));
      String verdict =
          rig.plane.status().verdicts().entrySet().stream()
              .filter(v -> v.getValue() > counted.getOrDefault(v.getKey(), 0L))
              .map(Map.Entry::getKey)
              .collect(Collectors.joining());
      assertThat(rig.plane.trace(new Filter(null, 0, false), before.lastSequence()).packets())
          .extracting(PacketTraceBatch.Packet::verdict)
          .containsExactly(Verdict.FORWARDED.label(), verdict);
    }
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheNewestAreKept(Hook hook) {
    Filter all = new Filter(null, 0, false);
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
      PacketTraceBatch before = rig.plane.trace(all, -1);
      for (int i = 0; i < Layout.TRACE_RECORDS + 10; i++) {
        var _ = rig.send(hook, Frame.tcp().from("198.51.100.7", 1000 + i).flags(Frame.SYN));
      }
      PacketTraceBatch seen = rig.plane.trace(all, before.lastSequence());
      assertThat(seen.packets()).hasSize(Layout.TRACE_RECORDS);
      assertThat(seen.packets().getFirst().sourcePort()).isEqualTo(1010);
      assertThat(seen.lastSequence()).isEqualTo(Layout.TRACE_RECORDS + 10);
      assertThat(seen.missed()).isEqualTo(10);
    }
  }

  /** NAT rewrites the packet in place, and a capture must not show it half changed. */
  @ParameterizedTest
  @EnumSource
  void framesAreCopiedAsTheyArrived(Hook hook) {
    Filter frames = new Filter(null, 0, true);
    try (Rig rig = Rig.open()) {
      rig.apply(
          Rig.table(
              Rig.WEB, "rr", List.of(new Real(Rig.real(11, 1).key(), 1, ForwardingMethod.NAT))));
      for (int payload : List.of(0, 3, 1400, 2000)) {
        int before = rig.plane.trace(frames, -1).lastSequence();
        byte[] sent = Frame.tcp().payload("x".repeat(payload)).bytes();
        long start = System.nanoTime();
        var _ = rig.send(hook, sent.clone());

        PacketTraceBatch.Packet seen = rig.plane.trace(frames, before).packets().getFirst();
        assertThat(seen.frame())
            .isEqualTo(
                new PacketTraceBatch.Frame(
                    ByteBuffer.wrap(sent, 0, Math.min(sent.length, Layout.TRACE_FRAME)),
                    sent.length));
        assertThat(seen.nanos()).isBetween(start, System.nanoTime());
        assertThat(rig.plane.trace(new Filter(null, 0, false), before).packets().getFirst().frame())
            .isNull();
      }
    }
  }
}
