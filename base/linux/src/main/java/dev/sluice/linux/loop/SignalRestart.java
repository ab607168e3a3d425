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
 * Re-executes the JVM with signals blocked and ignored, as {@link SignalFd} requires, if the
 * launcher has not set that up. A running JVM cannot be changed in this way, because its threads
 * already exist. execve(2) therefore replaces it with a new JVM that has the same PID, arguments
 * and open files. The daemon does this early in its start.
 */
public final class SignalRestart {
  /**
   * The environment variable that marks a restarted process. It prevents a second restart, which
   * would not help either.
   */
  private static final String RESTARTED_VARIABLE = "SLUICE_SHIELDED";

  /**
   * The environment variable that selects the signal with which HotSpot suspends its threads (see
   * HotSpot's signals_posix.cpp). It is set to the unused signal 16, which frees SIGUSR2.
   */
  private static final String SUSPEND_SIGNAL_VARIABLE = "_JAVA_SR_SIGNUM";

  private static final String UNUSED_SIGNAL = "16";

  private static final CFunction SETENV = Sys.bind("setenv");
  private static final CFunction EXECV = Sys.bind("execv");

  private SignalRestart() {}

  /**
   * Re-executes this process with these signals blocked and ignored. Call it before opening
   * anything that the new JVM would have to know about.
   *
   * <p>The method returns only if the process has been re-executed already, or if the attempt
   * fails.
   */
  public static void restartProcess(int... signals) {
    String self = Long.toString(ProcessHandle.current().pid());
    if (self.equals(System.getenv(RESTARTED_VARIABLE))) {
      return;
    }
    try (var arena = Arena.ofConfined()) {
      String program = Files.readSymbolicLink(Path.of("/proc/self/exe")).toString();
      MemorySegment argv = buildArgv(arena, Files.readAllBytes(Path.of("/proc/self/cmdline")));
      set(arena, RESTARTED_VARIABLE, self);
      set(arena, SUSPEND_SIGNAL_VARIABLE, UNUSED_SIGNAL);
      MemorySegment path = arena.allocateFrom(program, StandardCharsets.UTF_8);
      long[] before = SignalFd.block(signals);
      int _ = EXECV.call(ThreadBuffers.current().errno, address(path), address(argv));
      SignalFd.unblock(before, signals);
    } catch (IOException e) {
      // Without /proc the command line is unknown, so the process continues as it is.
    }
  }

  /**
   * Builds the {@code argv} array for execv(3) from the NUL-terminated arguments in
   * /proc/self/cmdline.
   */
  private static MemorySegment buildArgv(Arena arena, byte[] text) {
    MemorySegment bytes = arena.allocateFrom(JAVA_BYTE, text);
    int count = 0;
    for (byte b : text) {
      count += b == 0 ? 1 : 0;
    }
    MemorySegment argv = arena.allocate(ADDRESS, count + 1L);
    int index = 0;
    int start = 0;
    for (int i = 0; i < text.length; i++) {
      if (text[i] == 0) {
        argv.setAtIndex(ADDRESS, index++, bytes.asSlice(start));
        start = i + 1;
      }
    }
    return argv;
  }

  private static void set(Arena arena, String name, String value) {
    int _ =
        SETENV.call(
            ThreadBuffers.current().errno,
            address(arena.allocateFrom(name)),
            address(arena.allocateFrom(value)),
            1);
  }
}
