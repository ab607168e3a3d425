package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.bpf.IngressOrder;
import dev.sluice.linux.bpf.IngressOrder.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

class TcOrderCheckTest {
  private static final List<Program> TCX = List.of(new Program(true, 7, "cil_from_netdev"));
  private static final List<Program> FILTER = List.of(new Program(false, 1, "flower"));

  private static Finding only(boolean xdp, IngressOrder order) {
    List<Finding> findings = TcOrderCheck.examine("eth0", xdp, order);
    assertThat(findings).hasSize(1);
    return findings.getFirst();
  }

  @Test
  void bypassedProgramsAreNamedWithWhatPutsThemInFront() {
    Finding tcx = only(false, new IngressOrder(true, List.of(), TCX));
    assertThat(tcx.fact()).contains("bypass", "tcx program 7 'cil_from_netdev'");
    assertThat(tcx.remedy()).contains("attach_last 1").doesNotContain("--xdp-mode");
    assertThat(only(true, new IngressOrder(true, List.of(), TCX)).remedy())
        .contains("--xdp-mode tc");
    assertThat(only(false, new IngressOrder(true, List.of(), FILTER)).remedy())
        .contains("replace tc filters by tcx programs", "'deny' or 'allow'");
  }

  @Test
  void programsInFrontAreNamed() {
    Finding clsact = only(false, new IngressOrder(false, FILTER, List.of()));
    assertThat(clsact.fact()).contains("before sluice", "tc filter 'flower' (pref 1)");
    assertThat(clsact.remedy()).contains("pref above 1308");
    assertThat(TcOrderCheck.examine("eth0", false, new IngressOrder(true, List.of(), List.of())))
        .isEmpty();
  }
}
