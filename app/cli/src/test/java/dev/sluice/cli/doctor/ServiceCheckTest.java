package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.cli.doctor.ServiceCheck.Daemon;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceCheckTest {
  @TempDir Path folder;
  private Path file;
  private Path absent;

  @BeforeEach
  void files() throws IOException {
    file = Files.createFile(folder.resolve("sluice.conf"));
    absent = folder.resolve("absent.conf");
  }

  private static List<String> said(List<Finding> findings) {
    return findings.stream().map(f -> f.level() + " " + f.subject() + ": " + f.fact()).toList();
  }

  @Test
  void anInstalledServiceThatDoesNotRunFails() {
    List<Finding> findings = ServiceCheck.examine(Daemon.ABSENT, true, file);
    assertThat(said(findings))
        .containsExactly(
            "FAIL daemon: the service is not running: nothing is balanced, and no VIP is held");
    assertThat(findings.getFirst().remedy()).startsWith("systemctl enable --now sluice");
    assertThat(Doctor.failed(findings)).isTrue();
  }

  @Test
  void itsFileIsMissing() {
    assertThat(said(ServiceCheck.examine(Daemon.ABSENT, true, absent)))
        .hasSize(2)
        .first()
        .isEqualTo("FAIL file: " + absent + " is missing: the daemon cannot start");
    assertThat(said(ServiceCheck.examine(Daemon.RUNS, false, absent)))
        .containsExactly(
            "FAIL file: " + absent + " is missing: the daemon cannot start again",
            "OK daemon: runs");
  }

  @Test
  void allIsWellOrNobodysBusiness() {
    assertThat(said(ServiceCheck.examine(Daemon.RUNS, true, file)))
        .containsExactly("OK daemon: runs");
    assertThat(ServiceCheck.examine(Daemon.ABSENT, false, null)).isEmpty();
    assertThat(ServiceCheck.examine(Daemon.ELSEWHERE, true, file)).isEmpty();
    assertThat(said(ServiceCheck.examine(Daemon.FORBIDDEN, true, file)))
        .containsExactly("WARN daemon: is running, but this user may not query it");
  }

  @Test
  void oneThatStandsStillFails() {
    Finding finding =
        ServiceCheck.still(new StuckDaemon(7, "it is stopped", "'kill -CONT 7' resumes it"));
    assertThat(said(List.of(finding)))
        .containsExactly("FAIL daemon: process 7 does not answer: it is stopped");
    assertThat(finding.remedy()).contains("kill -CONT 7");
  }

  @Test
  void aFileThatTheDaemonRefusedFails() {
    String refusal = "/etc/sluice/sluice.conf was refused at noon: a '}' is missing";
    List<Finding> findings = ServiceCheck.examineFile(PeersCheckTest.report(refusal));
    assertThat(said(findings)).containsExactly("FAIL file: " + refusal);
    assertThat(Doctor.failed(findings)).isTrue();
    assertThat(ServiceCheck.examineFile(PeersCheckTest.report(null))).isEmpty();
    assertThat(ServiceCheck.examineFile(null)).isEmpty();
  }

  @Test
  void aFullTableOfConnectionsIsNamedWithItsRemedy() {
    List<Finding> findings = ServiceCheck.examineTable(new ConnectionTable(130_984, 131_072, true));
    assertThat(said(findings))
        .containsExactly(
            "WARN connections: the connection table is full (130,984 of 131,072 entries"
                + " used): new connections evict closing, short-lived and long idle ones");
    assertThat(findings.getFirst().remedy()).contains("connections 131072");
    assertThat(ServiceCheck.examineTable(new ConnectionTable(130_984, 131_072, false))).isEmpty();
  }

  @Test
  void theUnitMayNameAnotherFile() {
    assertThat(ServiceCheck.file(List.of("CONFIG=/etc/keepalived/keepalived.conf OPTIONS=")))
        .isEqualTo(Path.of("/etc/keepalived/keepalived.conf"));
    assertThat(ServiceCheck.file(List.of(""))).isEqualTo(Path.of("/etc/sluice/sluice.conf"));
  }
}
