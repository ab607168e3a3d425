package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.cli.doctor.SystemServiceCheck.DaemonReachability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemServiceCheckTest {
  @TempDir Path folder;
  private Path file;
  private Path absent;

  @BeforeEach
  void files() throws IOException {
    file = Files.createFile(folder.resolve("sluice.conf"));
    absent = folder.resolve("absent.conf");
  }

  private static List<String> said(List<DoctorFinding> findings) {
    return findings.stream().map(f -> f.level() + " " + f.subject() + ": " + f.fact()).toList();
  }

  @Test
  void anInstalledServiceThatDoesNotRunFails() {
    List<DoctorFinding> findings =
        SystemServiceCheck.examine(DaemonReachability.ABSENT, true, file);
    assertThat(said(findings))
        .containsExactly(
            "FAIL daemon: the service is not running: nothing is balanced, and no VIP is held");
    assertThat(findings.getFirst().remedy()).startsWith("systemctl enable --now sluice");
    assertThat(HostDoctor.hasFailure(findings)).isTrue();
  }

  @Test
  void itsFileIsMissing() {
    assertThat(said(SystemServiceCheck.examine(DaemonReachability.ABSENT, true, absent)))
        .hasSize(2)
        .first()
        .isEqualTo("FAIL file: " + absent + " is missing: the daemon cannot start");
    assertThat(said(SystemServiceCheck.examine(DaemonReachability.RUNS, false, absent)))
        .containsExactly(
            "FAIL file: " + absent + " is missing: the daemon cannot start again",
            "OK daemon: runs");
  }

  @Test
  void allIsWellOrNobodysBusiness() {
    assertThat(said(SystemServiceCheck.examine(DaemonReachability.RUNS, true, file)))
        .containsExactly("OK daemon: runs");
    assertThat(SystemServiceCheck.examine(DaemonReachability.ABSENT, false, null)).isEmpty();
    assertThat(SystemServiceCheck.examine(DaemonReachability.ELSEWHERE, true, file)).isEmpty();
    assertThat(said(SystemServiceCheck.examine(DaemonReachability.FORBIDDEN, true, file)))
        .containsExactly("WARN daemon: is running, but this user may not query it");
  }

  @Test
  void aStalledDaemonFails() {
    DoctorFinding finding =
        SystemServiceCheck.examineStuck(
            new StuckDaemon(7, "it is stopped", "'kill -CONT 7' resumes it"));
    assertThat(said(List.of(finding)))
        .containsExactly("FAIL daemon: process 7 does not answer: it is stopped");
    assertThat(finding.remedy()).contains("kill -CONT 7");
  }

  @Test
  void aFileThatTheDaemonRefusedFails() {
    String refusal = "/etc/sluice/sluice.conf was refused at noon: a '}' is missing";
    List<DoctorFinding> findings =
        SystemServiceCheck.examineFile(PeerSyncCheckTest.report(refusal));
    assertThat(said(findings)).containsExactly("FAIL file: " + refusal);
    assertThat(HostDoctor.hasFailure(findings)).isTrue();
    assertThat(SystemServiceCheck.examineFile(PeerSyncCheckTest.report(null))).isEmpty();
    assertThat(SystemServiceCheck.examineFile(null)).isEmpty();
  }

  @Test
  void aFullTableOfConnectionsIsNamedWithItsRemedy() {
    List<DoctorFinding> findings =
        SystemServiceCheck.examineTable(new ConnectionTable(130_984, 131_072, true));
    assertThat(said(findings))
        .containsExactly(
            "WARN connections: the connection table is full (130,984 of 131,072 entries"
                + " used): new connections evict closing, short-lived and long idle ones");
    assertThat(findings.getFirst().remedy()).contains("connections 131072");
    assertThat(SystemServiceCheck.examineTable(new ConnectionTable(130_984, 131_072, false)))
        .isEmpty();
  }

  @Test
  void theUnitMayNameAnotherFile() {
    assertThat(SystemServiceCheck.file(List.of("CONFIG=/etc/keepalived/keepalived.conf OPTIONS=")))
        .isEqualTo(Path.of("/etc/keepalived/keepalived.conf"));
    assertThat(SystemServiceCheck.file(List.of(""))).isEqualTo(Path.of("/etc/sluice/sluice.conf"));
  }
}
