package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code reload_time_file}, with a fake clock. */
class ReloadScheduleTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
  private static final Instant NOON = Instant.parse("2026-03-28T12:00:00Z");
  private static final long DAY = 86_400;

  @TempDir Path folder;
  private final List<String> log = new ArrayList<>();
  private Path file;
  private ReloadSchedule schedule;
  private boolean repeat;

  @BeforeEach
  void begin() {
    file = folder.resolve("time");
    schedule = new ReloadSchedule(file, BERLIN, NOON, (_, line) -> log.add(line));
  }

  private void write(String text, long second) throws IOException {
    Files.writeString(file, text);
    Files.setLastModifiedTime(file, FileTime.from(NOON.plusSeconds(second)));
  }

  private boolean dueAt(long second) {
    return schedule.poll(NOON.plusSeconds(second), repeat);
  }

  private static String next(String line) {
    return String.valueOf(
        Objects.requireNonNull(ReloadTime.parse(line)).nextOccurrence(NOON, BERLIN));
  }

  @Test
  void timesAreLocalUnlessTheyEndInZ() {
    assertThat(next("14:00:00")).isEqualTo("2026-03-28T13:00:00Z");
    assertThat(next("14:00:00Z")).isEqualTo("2026-03-28T14:00:00Z");
    assertThat(next("12:00:00Z")).isEqualTo("2026-03-29T12:00:00Z");
    assertThat(next("26-04-01 14:00:00")).isEqualTo("2026-04-01T12:00:00Z");
    assertThat(next("2026-04-01 14:00:00Z")).isEqualTo("2026-04-01T14:00:00Z");
    assertThat(next("99-04-01 14:00:00")).isEqualTo("null");
    // Summer time begins in that night.
    assertThat(next("12:30:00")).isEqualTo("2026-03-29T10:30:00Z");
    assertThat(next("02:30:00")).isEqualTo("2026-03-29T01:30:00Z");
  }

  @Test
  void otherFormsAreNotGuessed() {
    assertThat(
            List.of(
                "14:00",
                "24:00:00",
                "02:00:00 PM",
                "14:00:00+02:00",
                "2026-02-30 14:00:00",
                "01/04/2026 14:00:00",
                "01-04-2026 14:00:00"))
        .allSatisfy(line -> assertThat(ReloadTime.parse(line)).isNull());
  }

  @Test
  void itIsDueOnceAndTheFileIsDeleted() throws IOException {
    assertThat(dueAt(0)).isFalse();
    write("\uFEFF12:00:10Z \r\nby the night shift\r\n", 1);
    assertThat(dueAt(9)).isFalse();
    assertThat(dueAt(10)).isTrue();
    assertThat(file).doesNotExist();
    assertThat(dueAt(10 + DAY)).isFalse();
    assertThat(log.getFirst()).endsWith("schedules a reload for 2026-03-28T13:00:10+01:00");
  }

  @Test
  void aRepeatedOneComesEachDayUnlessItHasADate() throws IOException {
    repeat = true;
    write("12:00:10Z\n", 0);
    assertThat(List.of(dueAt(10), dueAt(11), dueAt(9 + DAY), dueAt(10 + DAY)))
        .containsExactly(true, false, false, true);
    write("2026-03-29 12:00:20Z\n", 11 + DAY);
    assertThat(dueAt(20 + DAY)).isTrue();
    assertThat(file).doesNotExist();
  }

  @Test
  void itIsMovedAndCancelledWithTheFile() throws IOException {
    write("12:00:10Z", 0);
    assertThat(dueAt(1)).isFalse();
    write("12:00:20Z", 2);
    assertThat(dueAt(10)).isFalse();
    Files.delete(file);
    assertThat(dueAt(20)).isFalse();
    assertThat(log.getLast()).endsWith("is cancelled");
  }

  @Test
  void whatHadPassedWhenItWasWrittenOrAtTheStartIsForTomorrow() throws IOException {
    write("11:59:00Z", -600);
    assertThat(dueAt(0)).isFalse();
    write("12:00:10Z", 30);
    assertThat(dueAt(60)).isFalse();
    assertThat(dueAt(10 + DAY)).isTrue();
  }

  @Test
  void eachFaultIsLoggedOnce() throws IOException {
    write("soon", 0);
    assertThat(dueAt(1) || dueAt(2)).isFalse();
    write("2026-03-27 12:00:00", 2);
    assertThat(dueAt(3) || dueAt(4)).isFalse();
    Files.delete(file);
    Files.createDirectory(file);
    assertThat(dueAt(5) || dueAt(6)).isFalse();
    assertThat(log)
        .satisfiesExactly(
            line -> assertThat(line).contains("not a valid time"),
            line -> assertThat(line).contains("in the past"),
            line -> assertThat(line).contains("not a regular file"));
  }
}
