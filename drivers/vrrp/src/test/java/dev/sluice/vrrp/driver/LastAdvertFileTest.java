package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.linux.state.DamagedStateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The file that a killed daemon leaves for its successor: it never gets to {@code close}. */
@Timeout(60)
class LastAdvertFileTest {
  private static final long DEADLINE_NANOS = 20_000_000_000L;
  private static final long DOWN_NANOS = 60_000_000_000L;

  @TempDir Path folder;

  @Test
  void theNextDaemonReadsTheLastAdvertAndItsTime() throws Exception {
    remembers(folder.resolve("adverts"));
  }

  /** A file that is emptied under a running daemon costs it the note, and no advert. */
  @Test
  void anEmptiedFileIsNoMatterForTheLoop() throws Exception {
    Path file = folder.resolve("adverts");
    LastAdvertFile adverts = LastAdvertFile.open(file);
    int place = adverts.allocateSlot("eth0 51");
    adverts.recordAdvert(place, 150, DOWN_NANOS, 7);
    Files.write(file, new byte[0]);
    adverts.recordAdvert(place, 151, DOWN_NANOS, 7);
    adverts.clearAdvert(place);
    adverts.close();
    assertThat(file).doesNotExist();
  }

  /** As on a disk that was full at the start and has room again. */
  @Test
  void whatCannotBeWrittenYetIsWrittenLater() throws Exception {
    Path file = folder.resolve("later").resolve("adverts");
    LastAdvertFile adverts = LastAdvertFile.open(file);
    adverts.recordAdvert(adverts.allocateSlot("eth0 51"), 150, DOWN_NANOS, 7);
    assertThat(adverts.writeError()).contains("will start as BACKUP", file.toString());
    Files.createDirectory(file.getParent());
    while (adverts.writeError() != null) {
      LockSupport.parkNanos(5_000_000);
    }
    assertThat(awaitWritten(file).priority()).isEqualTo(150);
    adverts.close();
  }

  @Test
  void aLinkIsNotFollowed() throws Exception {
    Path other = Files.writeString(folder.resolve("other"), "precious");
    Path link = Files.createSymbolicLink(folder.resolve("adverts"), other);
    LastAdvertFile adverts = LastAdvertFile.open(link);
    assertThat(adverts.writeError()).contains("will start as BACKUP", link.toString());
    adverts.close();
    assertThat(other).hasContent("precious");
  }

  @Test
  void aPipeInPlaceOfTheFileIsNotWaitedFor() throws Exception {
    Path pipe = folder.resolve("adverts");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertTimeoutPreemptively(
        Duration.ofSeconds(30),
        () -> {
          LastAdvertFile adverts = LastAdvertFile.open(pipe);
          assertThat(adverts.writeError()).contains(pipe.toString(), "not a regular file");
          adverts.close();
        });
  }

  private static void remembers(Path file) throws Exception {
    LastAdvertFile killed = LastAdvertFile.open(file);
    int silent = killed.allocateSlot("silent");
    int place = killed.allocateSlot("eth0 51");
    assertThat(killed.lastAdvert(place)).isNull();
    killed.recordAdvert(silent, 100, DOWN_NANOS, 7);
    killed.clearAdvert(silent);
    // Last, because the test waits for this one to be written.
    killed.recordAdvert(place, 150, DOWN_NANOS, 7);

    LastAdvertFile.Entry last = awaitWritten(file);
    assertThat(last.priority()).isEqualTo(150);
    assertThat(last.resumeState()).isEqualTo(7);
    assertThat(last.remainingNanos()).isBetween(DOWN_NANOS - DEADLINE_NANOS, DOWN_NANOS);
    LastAdvertFile next = LastAdvertFile.open(file);
    assertThat(next.lastAdvert(next.allocateSlot("silent"))).isNull();
    assertThat(next.lastAdvert(next.allocateSlot("eth1 51"))).isNull();
    next.close();
    assertThat(file).as("after an orderly end").doesNotExist();
    killed.close();
  }

  private static LastAdvertFile.Entry awaitWritten(Path file) throws Exception {
    long end = System.nanoTime() + DEADLINE_NANOS;
    while (System.nanoTime() - end < 0) {
      Path copy = Files.copy(file, file.resolveSibling("copy"));
      LastAdvertFile read = LastAdvertFile.open(copy);
      LastAdvertFile.Entry last = read.lastAdvert(read.allocateSlot("eth0 51"));
      read.close();
      if (last != null) {
        return last;
      }
      LockSupport.parkNanos(5_000_000);
    }
    throw new AssertionError("nothing was written");
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    Path file = folder.resolve("adverts");
    LastAdvertFile first = LastAdvertFile.open(file);
    byte[] whole = Files.readAllBytes(file);
    first.close();
    var image = ByteBuffer.allocate(whole.length);
    for (byte next : whole) {
      assertThat(LastAdvertFile.findDamage(image, image.position() >= 64))
          .isEqualTo("it is cut off");
      image.put(next);
    }
    assertThat(LastAdvertFile.findDamage(image, true)).isNull();

    byte[] overwritten = whole.clone();
    Arrays.fill(overwritten, 64, 80, (byte) 'x');
    for (byte[] damaged : new byte[][] {{}, Arrays.copyOf(whole, 20_000), overwritten}) {
      Files.write(file, damaged);
      try (LastAdvertFile next = LastAdvertFile.open(file)) {
        assertThat(next.lastAdvert(0)).isNull();
      }
      assertThat(DamagedStateFiles.warnings(folder).values())
          .singleElement()
          .asString()
          .contains("BACKUP");
      Files.delete(folder.resolve("adverts.damaged"));
    }
  }

  @Test
  void instancesThatSwapIdentitiesKeepTheirRecords() throws IOException {
    LastAdvertFile adverts = LastAdvertFile.open(folder.resolve("adverts"));
    int one = adverts.allocateSlot("eth0 51");
    int two = adverts.allocateSlot("eth0 52");
    adverts.recordAdvert(one, 101, DOWN_NANOS, 1);
    adverts.recordAdvert(two, 102, DOWN_NANOS, 2);
    one = adverts.moveSlot(one, "eth0 52");
    two = adverts.moveSlot(two, "eth0 51");
    assertThat(adverts.lastAdvert(one)).extracting(LastAdvertFile.Entry::priority).isEqualTo(101);
    assertThat(adverts.lastAdvert(two)).extracting(LastAdvertFile.Entry::resumeState).isEqualTo(2L);
    // The key that the first left behind has no word, or one that nobody says any more.
    adverts.releaseSlot(two);
    assertThat(adverts.lastAdvert(adverts.allocateSlot("eth0 51"))).isNull();
    adverts.close();
  }

  @Test
  void anotherBootDoesNotCount() throws Exception {
    Path file = folder.resolve("adverts");
    LastAdvertFile before = LastAdvertFile.open(file);
    before.recordAdvert(before.allocateSlot("eth0 51"), 150, DOWN_NANOS, 0);
    before.close();
    LastAdvertFile again = LastAdvertFile.open(file);
    int place = again.allocateSlot("eth0 51");
    again.recordAdvert(place, 150, DOWN_NANOS, 0);
    LastAdvertFile.Entry _ = awaitWritten(file);
    // As if the machine had another boot id since.
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      int _ = channel.write(java.nio.ByteBuffer.wrap(new byte[] {'x'}), 20);
    }
    LastAdvertFile rebooted = LastAdvertFile.open(file);
    assertThat(rebooted.lastAdvert(rebooted.allocateSlot("eth0 51"))).isNull();
    rebooted.close();
    again.close();
    assertThat(Objects.requireNonNull(folder.toFile().list())).isEmpty();
  }
}
