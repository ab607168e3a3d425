package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.bpf.IngressProgramOrder;
import dev.sluice.linux.bpf.IngressProgramOrder.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

class TcProgramOrderCheckTest {
  private static final List<Program> TCX = List.of(new Program(true, 7, "cil_from_netdev"));
  private static final List<Program> FILTER = List.of(new Program(false, 1, "flower"));

  private static DoctorFinding only(boolean xdp, IngressProgramOrder order) {
    List<DoctorFinding> findings = TcProgramOrderCheck.examine("eth0", xdp, order);
    assertThat(findings).hasSize(1);
    return findings.getFirst();
  }

  @Test
  void bypassedProgramsAreNamedWithWhatPutsThemInFront() {
    DoctorFinding tcx = only(false, new IngressProgramOrder(true, List.of(), TCX));
    assertThat(tcx.fact()).contains("bypass", "tcx program 7 'cil_from_netdev'");
    assertThat(tcx.remedy()).contains("attach_last 1").doesNotContain("--xdp-mode");
    assertThat(only(true, new IngressProgramOrder(true, List.of(), TCX)).remedy())
        .contains("--xdp-mode tc");
    assertThat(only(false, new IngressProgramOrder(true, List.of(), FILTER)).remedy())
        .contains("replace tc filters by tcx programs", "'deny' or 'allow'");
  }

  @Test
  void programsInFrontAreNamed() {
    DoctorFinding clsact = only(false, new IngressProgramOrder(false, FILTER, List.of()));
    assertThat(clsact.fact()).contains("before sluice", "tc filter 'flower' (pref 1)");
    assertThat(clsact.remedy()).contains("pref above 1308");
    assertThat(
            TcProgramOrderCheck.examine(
                "eth0", false, new IngressProgramOrder(true, List.of(), List.of())))
        .isEmpty();
  }
}
