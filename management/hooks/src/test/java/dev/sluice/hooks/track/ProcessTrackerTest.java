package dev.sluice.hooks.track;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.track.TrackProcess.Match;
import dev.sluice.linux.process.ProcfsProcesses;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code vrrp_track_process}, without a kernel. */
class ProcessTrackerTest {
  private static TrackProcess tracked(Match match, boolean full, String... command) {
    return new TrackProcess(
        "p",
        List.of(command),
        match,
        full,
        0,
        false,
        1,
        Integer.MAX_VALUE,
        Duration.ZERO,
        Duration.ZERO);
  }

  private static ProcfsProcesses.Running process(int pid, String name, String... line) {
    return new ProcfsProcesses.Running(pid, name, List.of(line), false);
  }

  @Test
  void matchesByShortNameOrCommandLine() {
    ProcfsProcesses.Running java =
        process(1, "a-very-long-nam", "/opt/bin/a-very-long-name", "-v", "x");
    assertThat(TrackedProcessMatcher.matches(tracked(Match.NONE, false, "a-very-long-name"), java))
        .isTrue();
    assertThat(TrackedProcessMatcher.matches(tracked(Match.NONE, false, "a-very"), java)).isFalse();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.NONE, true, "/opt/bin/a-very-long-name"), java))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(tracked(Match.NONE, true, "/bin/a-very-long-name"), java))
        .isFalse();
    assertThat(TrackedProcessMatcher.matches(tracked(Match.NONE, true, "a-very-long-name"), java))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.EXACT, false, "a-very-long-name", "-v"), java))
        .isFalse();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.EXACT, false, "a-very-long-name", "-v", "x"), java))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.INITIAL, false, "a-very-long-name", "-v"), java))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.PARTIAL, false, "a-very-long-name", "-v"), java))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.PARTIAL, false, "a-very-long-name", "x"), java))
        .as("the first ones count")
        .isFalse();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.INITIAL, false, "a-very-long-name", "x"), java))
        .isFalse();
    assertThat(
            TrackedProcessMatcher.matches(
                tracked(Match.NONE, false, "z"),
                new ProcfsProcesses.Running(2, "z", List.of(), true)))
        .as("a zombie")
        .isFalse();
  }

  @Test
  void parametersInOnePairOfQuotesAreTheSame() {
    TrackProcess wanted = tracked(Match.EXACT, false, "/usr/sbin/nginx", "-c /etc/x.conf");
    assertThat(
            TrackedProcessMatcher.matches(
                wanted, process(1, "nginx", "/usr/sbin/nginx", "-c", "/etc/x.conf")))
        .isTrue();
    assertThat(
            TrackedProcessMatcher.matches(
                wanted, process(1, "nginx", "/usr/sbin/nginx", "-c", "/etc/y.conf")))
        .isFalse();
    TrackProcess start = tracked(Match.INITIAL, false, "/usr/sbin/nginx", "-c /etc/");
    assertThat(
            TrackedProcessMatcher.matches(
                start, process(1, "nginx", "/usr/sbin/nginx", "-c", "/etc/y.conf")))
        .isTrue();
  }

  /** nginx overwrites its command line with its role, followed by the command. */
  @Test
  void aTitleHoldsTheCommand() {
    TrackProcess wanted = tracked(Match.EXACT, false, "/usr/sbin/nginx", "-c", "/x.conf");
    for (String title :
        List.of(
            "nginx: master process /usr/sbin/nginx -c /x.conf",
            "nginx: master process #1 [/usr/sbin/nginx -c /x.conf]")) {
      assertThat(TrackedProcessMatcher.matches(wanted, process(1, "nginx", title, "", "")))
          .isTrue();
      assertThat(TrackedProcessMatcher.matches(wanted, process(1, "less", title))).isFalse();
      String[] whole = title.split(" ");
      assertThat(
              TrackedProcessMatcher.matches(
                  tracked(Match.EXACT, true, whole), process(1, "x", title)))
          .isTrue();
    }
    assertThat(TrackedProcessMatcher.matches(wanted, process(2, "nginx", "nginx: worker process")))
        .isFalse();
    assertThat(
            TrackedProcessMatcher.matches(
                wanted, process(3, "nginx", "nginx: master process /usr/sbin/nginx -c /y.conf")))
        .isFalse();
  }

  @Test
  void countsForksRunsOfOtherProgramsAndEnds() {
    var table = new TrackedProcessCounter();
    TrackProcess nginx = tracked(Match.NONE, false, "nginx");
    table.reset(List.of(nginx), List.of(process(10, "nginx", "nginx"), process(11, "sh", "sh")));
    assertThat(table.count("p")).isEqualTo(1);
    table.onFork(10, 12);
    table.onFork(11, 13);
    assertThat(table.count("p")).isEqualTo(2);
    table.update(process(12, "sh", "sh", "-c", "true"));
    table.update(process(13, "nginx", "nginx"));
    table.update(process(13, "nginx", "nginx"));
    assertThat(table.count("p")).isEqualTo(2);
    table.remove(10);
    table.remove(10);
    table.remove(99);
    assertThat(table.count("p")).isEqualTo(1);
  }

  private static TrackProcess delayed(int quorum, int most, int fork, int terminate) {
    return new TrackProcess(
        "p",
        List.of("x"),
        Match.NONE,
        false,
        0,
        false,
        quorum,
        most,
        Duration.ofSeconds(terminate),
        Duration.ofSeconds(fork));
  }

  @Test
  void quorumHasAMinimumAndAMaximum() {
    TrackProcess two = delayed(2, 3, 0, 0);
    ProcessQuorum quorum = ProcessQuorum.first(two, 1);
    assertThat(quorum.up()).isFalse();
    quorum = quorum.on(two, 2, 0);
    assertThat(quorum.up()).isTrue();
    assertThat(quorum.on(two, 4, 0).up()).isFalse();
    assertThat(quorum.evidence(two)).isEqualTo("2 run, 2 to 3 wanted");
  }

  @Test
  void aChangeCountsAfterItsDelayIfItStillHolds() {
    TrackProcess config = delayed(1, Integer.MAX_VALUE, 5, 2);
    long second = 1_000_000_000L;
    ProcessQuorum quorum = ProcessQuorum.first(config, 1).on(config, 0, 10 * second);
    assertThat(quorum.up()).isTrue();
    assertThat(quorum.dueNanos()).isEqualTo(12 * second);
    assertThat(quorum.on(config, 1, 11 * second).dueNanos()).isEqualTo(ProcessQuorum.NONE);
    assertThat(quorum.on(config, 0, 11 * second).up()).isTrue();
    ProcessQuorum down = quorum.on(config, 0, 12 * second);
    assertThat(down.up()).isFalse();
    ProcessQuorum rising = down.on(config, 1, 20 * second);
    assertThat(rising.dueNanos()).isEqualTo(25 * second);
    // More of them do not restart the delay.
    assertThat(rising.on(config, 2, 24 * second).on(config, 3, 25 * second).up()).isTrue();
  }
}
