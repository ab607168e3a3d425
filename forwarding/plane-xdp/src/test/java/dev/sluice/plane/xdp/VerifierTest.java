package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.bpf.BpfProgram.ProgramInfo;
import dev.sluice.plane.xdp.maps.Machine;
import dev.sluice.plane.xdp.maps.Programs.Part;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The kernel's verifier takes the programs, with room to spare. */
@Tag("xdp")
class VerifierTest {
  /** Steps after which the kernel refuses a program ({@code BPF_COMPLEXITY_LIMIT_INSNS}). */
  private static final int LIMIT = 1_000_000;

  /** Each kernel takes another number of steps, so half of them are for those that take more. */
  @ParameterizedTest
  @CsvSource({"true, X86_64", "false, X86_64", "true, ARM64", "false, ARM64"})
  void otherKernelsHaveRoomToVerifyEachProgram(boolean wholeTables, Machine machine) {
    try (Rig rig = Rig.open(Rig.options(), wholeTables, machine)) {
      rig.plane
          .maps()
          .programs()
          .need(
              EnumSet.of(
                  Part.WHICH,
                  Part.WHICH6,
                  Part.FULL_XDP,
                  Part.FULL_TC,
                  Part.PROXY_XDP,
                  Part.PROXY_TC,
                  Part.REPLAY_XDP,
                  Part.REPLAY_TC));
      assertThat(rig.plane.programs())
          .extracting(ProgramInfo::name)
          .contains("sluice_xdp4", "sluice_tc4", "sluice_send", "sluice_move", "sluice_which4");
      assertThat(rig.plane.programs())
          .allSatisfy(program ->
              assertThat(program.verifiedInstructions()).as(program.name()).isLessThan(LIMIT / 2));
    }
  }
}
