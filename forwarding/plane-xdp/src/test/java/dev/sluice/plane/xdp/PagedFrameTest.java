package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServiceTable;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Frames of which the driver has copied only the first bytes out of its pages. */
@Tag("xdp")
class PagedFrameTest {
  private static final int CONTEXT_BYTES = 192;

  /** Of {@code __sk_buff}; a test run takes the length of the linear part from it. */
  private static final int DATA_END = 80;

  @ParameterizedTest
  @CsvSource({
    "198.51.100.1, 192.0.2.10, 10.2.0.11, 42",
    "2001:db8:1::1, 2001:db8::10, 2001:db8:2::11, 62"
  })
  void aDatagramLeavesTcAsALinearOneDoes(String client, String vip, String server, int headers) {
    try (Rig rig = Rig.open(Rig.options());
        Arena arena = Arena.ofConfined()) {
      var real =
          new ServiceTable.Real(
              new ServiceTable.RealKey(Rig.ip(server), 5353), 1, ForwardingMethod.NAT);
      rig.apply(Rig.table(Rig.key(Protocol.UDP, vip, 53), "rr", List.of(real)));
      BpfProgram tc = rig.tc();

      byte[] frame =
          vip.contains(":")
              ? Ip6.frame(Ip6.packet(client, vip, Ip6.UDP, 64, Ip6.udp(client, 1024, vip, 53, 400)))
              : Frame.udp().from(client, 1024).at(vip, 53).payload(400).bytes();
      for (int i = 0; i < 3; i++) {
        assertThat(Rig.run(tc, frame).forwarded(Rig.Hook.TC)).isTrue();
      }
      MemorySegment in = arena.allocateFrom(JAVA_BYTE, frame);
      MemorySegment out = arena.allocate(frame.length);
      int action = tc.testRun(in, out, MemorySegment.NULL, 1).returned();
      byte[] linear = out.toArray(JAVA_BYTE);

      MemorySegment context = arena.allocate(CONTEXT_BYTES, 8);
      context.set(JAVA_INT, DATA_END, headers);
      try {
        assertThat(tc.testRun(in, out.fill((byte) 0), context, 1).returned()).isEqualTo(action);
      } catch (SyscallException e) {
        if (!e.is(Errno.EINVAL)) {
          throw e;
        }
        Assumptions.abort("test runs take only linear frames: " + e.getMessage());
      }
      assertThat(out.toArray(JAVA_BYTE)).isEqualTo(linear);
    }
  }
}
