package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** One shape of call for functions of every kind. */
class CFunctionTest {
  private static final int ENOENT = 2;

  @Test
  void intsPointersAndVariableArgumentsArePassedAndErrnoIsKept() {
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState errno = Sys.CallState.in(arena);
      assertThat(Sys.bind("abs").call(errno, -7)).isEqualTo(7);
      assertThat(Sys.bind("atoi").call(errno, Sys.address(arena.allocateFrom("-12"))))
          .isEqualTo(-12);
      long missing = Sys.address(arena.allocateFrom("/nonexistent/file"));
      int fd = Sys.bind("open").call(errno, missing, 0, 0);
      assertThat(fd).isEqualTo(-1);
      assertThat(errno.errno()).isEqualTo(ENOENT);
      MemorySegment text = arena.allocate(64);
      long format = Sys.address(arena.allocateFrom("%d %s %ld %d"));
      long word = Sys.address(arena.allocateFrom("word"));
      int length =
          Sys.bind("snprintf").call(errno, Sys.address(text), 64, format, -1, word, 1L << 40, 7);
      assertThat(text.getString(0)).isEqualTo("-1 word 1099511627776 7").hasSize(length);
      long found = Sys.bind("strchr").pointer(errno, word, 'd');
      assertThat(found).isEqualTo(word + 3);
    }
  }

  @Test
  void memoryThatIsClosedOrJavasOwnIsRefused() {
    MemorySegment closed;
    try (Arena arena = Arena.ofConfined()) {
      closed = arena.allocate(8);
    }
    assertThatThrownBy(() -> Sys.address(closed)).isInstanceOf(IllegalStateException.class);
    byte[] heap = "heap".getBytes(StandardCharsets.US_ASCII);
    assertThatThrownBy(() -> Sys.address(MemorySegment.ofArray(heap)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
