package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.linux.state.LostState;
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
class LastAdvertsTest {
  private static final long DEADLINE_NANOS = 20_000_000_000L;
  private static final long DOWN_NANOS = 60_000_000_000L;

  @TempDir Path folder;

  @Test
  void aSuccessorSeesWhenAndHowItSpokeLast() throws Exception {
    remembers(folder.resolve("adverts"));
  }

  /** A file that is emptied under a running daemon costs it the note, and no advert. */
  @Test
  void anEmptiedFileIsNoMatterForTheLoop() throws Exception {
    Path file = folder.resolve("adverts");
    LastAdverts adverts = LastAdverts.open(file);
    int place = adverts.place("eth0 51");
    adverts.spoke(place, 150, DOWN_NANOS, 7);
    Files.write(file, new byte[0]);
    adverts.spoke(place, 151, DOWN_NANOS, 7);
    adverts.silent(place);
    adverts.close();
    assertThat(file).doesNotExist();
  }

  /** As on a disk that was full at the start and has room again. */
  @Test
  void whatCannotBeWrittenYetIsWrittenLater() throws Exception {
    Path file = folder.resolve("later").resolve("adverts");
    LastAdverts adverts = LastAdverts.open(file);
    adverts.spoke(adverts.place("eth0 51"), 150, DOWN_NANOS, 7);
    assertThat(adverts.fault()).contains("will start as BACKUP", file.toString());
    Files.createDirectory(file.getParent());
    while (adverts.fault() != null) {
      LockSupport.parkNanos(5_000_000);
    }
    assertThat(awaitWritten(file).priority()).isEqualTo(150);
    adverts.close();
  }

  @Test
  void aLinkIsNotFollowed() throws Exception {
    Path other = Files.writeString(folder.resolve("other"), "precious");
    Path link = Files.createSymbolicLink(folder.resolve("adverts"), other);
    LastAdverts adverts = LastAdverts.open(link);
    assertThat(adverts.fault()).contains("will start as BACKUP", link.toString());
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
          LastAdverts adverts = LastAdverts.open(pipe);
          assertThat(adverts.fault()).contains(pipe.toString(), "not a regular file");
          adverts.close();
        });
  }

  private static void remembers(Path file) throws Exception {
    LastAdverts killed = LastAdverts.open(file);
    int silent = killed.place("silent");
    int place = killed.place("eth0 51");
    assertThat(killed.last(place)).isNull();
    killed.spoke(silent, 100, DOWN_NANOS, 7);
    killed.silent(silent);
    // Last, because the test waits for this one to be written.
    killed.spoke(place, 150, DOWN_NANOS, 7);

    LastAdverts.Last last = awaitWritten(file);
    assertThat(last.priority()).isEqualTo(150);
    assertThat(last.wire()).isEqualTo(7);
    assertThat(last.leftNanos()).isBetween(DOWN_NANOS - DEADLINE_NANOS, DOWN_NANOS);
    LastAdverts next = LastAdverts.open(file);
    assertThat(next.last(next.place("silent"))).isNull();
    assertThat(next.last(next.place("eth1 51"))).isNull();
    next.close();
    assertThat(file).as("after an orderly end").doesNotExist();
    killed.close();
  }

  private static LastAdverts.Last awaitWritten(Path file) throws Exception {
    long end = System.nanoTime() + DEADLINE_NANOS;
    while (System.nanoTime() - end < 0) {
      Path copy = Files.copy(file, file.resolveSibling("copy"));
      LastAdverts read = LastAdverts.open(copy);
      LastAdverts.Last last = read.last(read.place("eth0 51"));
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
    LastAdverts first = LastAdverts.open(file);
    byte[] whole = Files.readAllBytes(file);
    first.close();
    var image = ByteBuffer.allocate(whole.length);
    for (byte next : whole) {
      assertThat(LastAdverts.damage(image, image.position() >= 64)).isEqualTo("it is cut off");
      image.put(next);
    }
    assertThat(LastAdverts.damage(image, true)).isNull();

    byte[] overwritten = whole.clone();
    Arrays.fill(overwritten, 64, 80, (byte) 'x');
    for (byte[] damaged : new byte[][] {{}, Arrays.copyOf(whole, 20_000), overwritten}) {
      Files.write(file, damaged);
      try (LastAdverts next = LastAdverts.open(file)) {
        assertThat(next.last(0)).isNull();
      }
      assertThat(LostState.warnings(folder).values()).singleElement().asString().contains("BACKUP");
      Files.delete(folder.resolve("adverts.damaged"));
    }
  }

  @Test
  void twoThatSwapWhatTheyAreKeepTheirWords() throws IOException {
    LastAdverts adverts = LastAdverts.open(folder.resolve("adverts"));
    int one = adverts.place("eth0 51");
    int two = adverts.place("eth0 52");
    adverts.spoke(one, 101, DOWN_NANOS, 1);
    adverts.spoke(two, 102, DOWN_NANOS, 2);
    one = adverts.move(one, "eth0 52");
    two = adverts.move(two, "eth0 51");
    assertThat(adverts.last(one)).extracting(LastAdverts.Last::priority).isEqualTo(101);
    assertThat(adverts.last(two)).extracting(LastAdverts.Last::wire).isEqualTo(2L);
    // The key that the first left behind has no word, or one that nobody says any more.
    adverts.leave(two);
    assertThat(adverts.last(adverts.place("eth0 51"))).isNull();
    adverts.close();
  }

  @Test
  void anotherBootDoesNotCount() throws Exception {
    Path file = folder.resolve("adverts");
    LastAdverts before = LastAdverts.open(file);
    before.spoke(before.place("eth0 51"), 150, DOWN_NANOS, 0);
    before.close();
    LastAdverts again = LastAdverts.open(file);
    int place = again.place("eth0 51");
    again.spoke(place, 150, DOWN_NANOS, 0);
    LastAdverts.Last _ = awaitWritten(file);
    // As if the machine had another boot id since.
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      int _ = channel.write(java.nio.ByteBuffer.wrap(new byte[] {'x'}), 20);
    }
    LastAdverts rebooted = LastAdverts.open(file);
    assertThat(rebooted.last(rebooted.place("eth0 51"))).isNull();
    rebooted.close();
    again.close();
    assertThat(Objects.requireNonNull(folder.toFile().list())).isEmpty();
  }
}
