package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Verdict;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Malformed frames through the kernel's test-run: pass and drop leave every byte as it was, and
 * what is forwarded was a valid packet of which only header fields changed.
 */
@Tag("xdp")
class FuzzTest {
  /** Printed with a failure: the same seed makes the same frames. */
  private static final long SEED = Long.getLong("sluice.fuzz.seed", 20250607);

  /** A million, all hooks and kinds together. */
  private static final int FRAMES = 100_000;

  /** The kernel refuses shorter ones in a test-run of tc. */
  private static int leastAtTc(byte[] frame) {
    return switch (Ip4.u16(frame, 12)) {
      case 0x0800 -> 34;
      case 0x86dd -> 54;
      default -> 14;
    };
  }

  /** Sets of frames that are wrong in every way. */
  enum Frames {
    /** TCP, UDP, fragments, tags, ICMP errors, direct routing and NAT. */
    IPV4,
    /** IPv6, with extension headers, too. */
    IPV6,
    /** To servers behind IP in IP, GUE and GRE. */
    TUNNELLED,
    /** To servers behind tunnels where one or the other address is of IPv6. */
    MIXED,
    /** SCTP, calls, marks, one packet at a time, FTP, all ports; long frames. */
    WILDCARDS;

    private Fuzz with(long seed) {
      return switch (this) {
        case IPV4 -> Fuzz.ipv4(seed);
        case IPV6 -> Fuzz.ipv6(seed);
        case TUNNELLED -> Fuzz.tunnels(seed);
        case MIXED -> Fuzz.mixed(seed);
        case WILDCARDS -> Fuzz.wildcards(seed);
      };
    }
  }

  private static Stream<Arguments> all() {
    return Arrays.stream(Hook.values())
        .flatMap(hook -> Arrays.stream(Frames.values()).map(f -> Arguments.of(hook, f)));
  }

  @ParameterizedTest
  @MethodSource("all")
  void theFirstFrames(Hook hook, Frames frames) {
    fuzz(hook, frames, 0, FRAMES / 10);
  }

  @ParameterizedTest
  @MethodSource("all")
  @Tag("rest")
  void theOtherFrames(Hook hook, Frames frames) {
    fuzz(hook, frames, FRAMES / 10, FRAMES);
  }

  private static ServiceTable services() {
    List<ServiceTable.Service> all = new ArrayList<>();
    all.add(SampleServices.of(Rig.WEB, "rr", Rig.reals(1, 1)));
    all.add(SampleServices.of(Rig.DNS, "rr", Rig.reals(1, 1)));
    all.add(service("192.0.2.11", 80, "10.2.0.13", 8080, ForwardingMethod.NAT, Tunnel.ipip()));
    all.add(service(Fuzz6.VIP, 80, "2001:db8:2::11", 80, ForwardingMethod.DR, Tunnel.ipip()));
    all.add(
        service(Fuzz6.NAT_VIP, 80, "2001:db8:2::13", 8080, ForwardingMethod.NAT, Tunnel.ipip()));
    all.add(
        SampleServices.of(
            Rig.key(Protocol.UDP, Fuzz6.VIP, 53),
            "rr",
            List.of(new Real(new RealKey(Rig.ip("2001:db8:2::12"), 53), 1, ForwardingMethod.DR))));
    List<Tunnel> tunnels =
        List.of(
            Tunnel.ipip(),
            new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.CSUM),
            new Tunnel(Tunnel.Type.GRE, 0, Tunnel.Checksum.CSUM));
    for (int i = 0; i < tunnels.size(); i++) {
      String vip = Fuzz.TUNNEL_VIPS.get(i);
      all.add(service(vip, 80, "10.2.0.2" + i, 80, ForwardingMethod.TUN, tunnels.get(i)));
    }
    return new ServiceTable(all);
  }

  private static ServiceTable.Service service(
      String vip, int port, String server, int serverPort, ForwardingMethod method, Tunnel tunnel) {
    RealKey key = new RealKey(Rig.ip(server), serverPort);
    return SampleServices.of(
        Rig.key(Protocol.TCP, vip, port),
        "rr",
        List.of(SampleServers.of(key, 1, method, 0, 0, tunnel)));
  }

  private static void fuzz(Hook hook, Frames kind, int first, int end) {
    Fuzz fuzz = kind.with(SEED);
    int forwarded = 0;
    try (Rig rig = Rig.open();
        Arena arena = Arena.ofConfined()) {
      boolean wildcards = kind == Frames.WILDCARDS || kind == Frames.MIXED;
      rig.apply(wildcards ? FuzzWildcards.services() : services());
      rig.resolve(1);
      BpfProgram program = hook == Hook.XDP ? rig.xdp : rig.tc();
      MemorySegment in = arena.allocate(Fuzz.MAX_LENGTH);
      MemorySegment out = arena.allocate(Fuzz.MAX_LENGTH + 256L);
      for (int i = 0; i < end; i++) {
        byte[] frame = fuzz.next();
        if (i < first || (hook == Hook.TC && frame.length < leastAtTc(frame))) {
          continue;
        }
        MemorySegment.copy(frame, 0, in, JAVA_BYTE, 0, frame.length);
        BpfProgram.TestRun run =
            program.testRun(in.asSlice(0, frame.length), out, MemorySegment.NULL, 1);
        Rig.Outcome outcome =
            new Rig.Outcome(run.returned(), out.asSlice(0, run.outBytes()).toArray(JAVA_BYTE));
        check(hook, frame, outcome, i);
        forwarded += outcome.forwarded(hook) ? 1 : 0;
      }
      assertThat(rig.verdict(Verdict.BROKEN)).isZero();
    }
    int frames = end - first;
    // Else it would have fuzzed nothing but the first comparison.
    assertThat(forwarded).isBetween(frames / 20, frames - frames / 20);
  }

  private static void check(Hook hook, byte[] sent, Rig.Outcome outcome, int number) {
    byte[] inside = outcome.forwarded(hook) ? Fuzz.unwrapped(outcome.bytes()) : null;
    byte[] got = inside == null ? outcome.bytes() : inside;
    if (outcome.forwarded(hook) && Fuzz.isErrorAbout(sent, got)) {
      return;
    }
    boolean harmless = outcome.passed(hook) || outcome.dropped(hook);
    BitSet may = harmless ? new BitSet() : Fuzz.changeable(sent);
    boolean right = (harmless || !may.isEmpty()) && got.length == sent.length;
    right &= harmless || outcome.forwarded(hook);
    for (int i = 0; right && i < sent.length; i++) {
      right = sent[i] == got[i] || may.get(i);
    }
    if (!right) {
      java.util.HexFormat hex = java.util.HexFormat.of();
      assertThat(hex.formatHex(got))
          .as("seed %d, frame %d, action %d, may %s", SEED, number, outcome.action(), may)
          .isEqualTo(hex.formatHex(sent));
    }
  }
}
