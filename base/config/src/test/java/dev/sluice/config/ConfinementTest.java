package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.process.DaemonUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The cases here ask the file system nothing as another user, which would affect all threads. */
class ConfinementTest {
  private static final String TRACKING =
      "vrrp_instance web {;interface eth0;virtual_router_id 51;virtual_ipaddress {;192.0.2.10/24;};track_program {;nginx;};}";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "net_namespace blue, CAP_SYS_ADMIN",
    "vrrp_track_program nginx {;port 80;};" + TRACKING + ", CAP_SYS_PTRACE",
    "global_defs {;notify_fifo /tmp/events;}, /tmp/events is hidden",
    "global_defs {;state_dump_file /root/dump;}, /root/dump is hidden",
    "global_defs {;enable_snmp_vrrp;snmp_socket unix:/home/agent;}, /home/agent is hidden",
    "virtual_server 192.0.2.10 80 {;connection_log /var/tmp/log;real_server 192.0.2.21 80 {;};}, /var/tmp/log is hidden"
  })
  void aFeatureThatLacksARightIsRefused(String lines, String reason) throws IOException {
    LoadResult loaded = load(lines);
    assertThat(loaded.verdict().startable()).isFalse();
    assertThat(refusals(loaded)).singleElement().asString().contains(reason);
  }

  @Test
  void aProgramThatMustAnswerCanBeTracked() throws IOException {
    LoadResult loaded =
        load("vrrp_track_program nginx {;port 80;TCP_CHECK {;any_answer;};};" + TRACKING);
    assertThat(loaded.configuration().trackers().programs()).hasSize(1);
    assertThat(refusals(loaded)).isEmpty();
  }

  private static List<String> refusals(LoadResult loaded) {
    return loaded.diagnostics().stream()
        .filter(d -> d.code().equals(Confinement.NEEDS_ROOT))
        .map(Diagnostic::message)
        .toList();
  }

  private LoadResult load(String lines) throws IOException {
    return ConfigLoader.load(
        Files.writeString(directory.resolve("sluice.conf"), lines.replace(';', '\n') + "\n"),
        new FakeEnvironment() {
          @Override
          public Optional<Confinement> confinement() {
            return Optional.of(new Confinement(DaemonUser.NAME, _ -> false));
          }
        });
  }
}
