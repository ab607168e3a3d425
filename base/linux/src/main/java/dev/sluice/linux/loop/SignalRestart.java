package dev.sluice.linux.loop;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Restarts this JVM as {@link SignalFd} needs it: with signals blocked and HotSpot kept from them.
 * How a JVM was started cannot be changed while it runs, as its threads exist already. So execve(2)
 * replaces it by itself: same process, same words, same files open.
 */
public final class SignalRestart {
  /** Set in the process that was restarted: if that did not help, a second time will not. */
  private static final String DONE = "SLUICE_SHIELDED";

  /**
   * HotSpot suspends its threads with this signal instead of SIGUSR2: 16, which nothing uses. See
   * {@code _JAVA_SR_SIGNUM} in HotSpot's signals_posix.cpp.
   */
  private static final String SUSPEND = "_JAVA_SR_SIGNUM";

  private static final String UNUSED_SIGNAL = "16";

  private static final CFunction SETENV = Sys.bind("setenv");
  private static final CFunction EXECV = Sys.bind("execv");

  private SignalRestart() {}

  /**
   * Replaces this process by a new start of itself, in which {@link SignalFd#blocked} holds for
   * these signals. Call it before anything is open that the new one would have to know of.
   *
   * <p>Returns when that is of no use: it has been done already, or the system refuses.
   */
  public static void restartProcess(int... signals) {
    String self = Long.toString(ProcessHandle.current().pid());
    if (self.equals(System.getenv(DONE))) {
      return;
    }
    try (var arena = Arena.ofConfined()) {
      String program = Files.readSymbolicLink(Path.of("/proc/self/exe")).toString();
      MemorySegment words = words(arena, Files.readAllBytes(Path.of("/proc/self/cmdline")));
      set(arena, DONE, self);
      set(arena, SUSPEND, UNUSED_SIGNAL);
      MemorySegment path = arena.allocateFrom(program, StandardCharsets.UTF_8);
      long[] before = SignalFd.block(signals);
      int _ = EXECV.call(ThreadBuffers.mine().errno, address(path), address(words));
      SignalFd.unblock(before, signals);
    } catch (IOException e) {
      // Without /proc we cannot know how we were started.
    }
  }

  /** The words that the kernel keeps, each ended by a NUL, as execv(3) wants them. */
  private static MemorySegment words(Arena arena, byte[] text) {
    MemorySegment bytes = arena.allocateFrom(JAVA_BYTE, text);
    int count = 0;
    for (byte b : text) {
      count += b == 0 ? 1 : 0;
    }
    MemorySegment words = arena.allocate(ADDRESS, count + 1L);
    int word = 0;
    int start = 0;
    for (int i = 0; i < text.length; i++) {
      if (text[i] == 0) {
        words.setAtIndex(ADDRESS, word++, bytes.asSlice(start));
        start = i + 1;
      }
    }
    return words;
  }

  private static void set(Arena arena, String name, String value) {
    int _ =
        SETENV.call(
            ThreadBuffers.mine().errno,
            address(arena.allocateFrom(name)),
            address(arena.allocateFrom(value)),
            1);
  }
}
