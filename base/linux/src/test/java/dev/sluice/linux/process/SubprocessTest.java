package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.testing.CappedJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Everything is tested with pidfd_open(2) and as before Linux 5.3, which has none. */
@Timeout(120)
@ParameterizedClass(name = "pidfd_open {0}")
@ValueSource(booleans = {true, false})
class SubprocessTest {
  private static final SubprocessSupervisor WITHOUT_PIDFD =
      SubprocessSupervisor.create(PosixSpawn::exitFdByThread);

  private final SubprocessSupervisor spawner;

  SubprocessTest(boolean pidfd) {
    spawner = pidfd ? SubprocessSupervisor.shared() : WITHOUT_PIDFD;
  }

  private Subprocess start(Subprocess.Spec spec) {
    return Subprocess.start(spec, spawner);
  }

  private static Subprocess.Exit exitOf(Subprocess process) throws Exception {
    return process.exit().get(60, TimeUnit.SECONDS);
  }

  private static int statusOf(Subprocess process) throws Exception {
    return exitOf(process) instanceof Subprocess.Exit.Exited(int status) ? status : -1;
  }

  private Subprocess shell(String script) {
    return start(Subprocess.Spec.of("/bin/sh", "-c", script));
  }

  @Test
  void aChildThatCannotBeWatchedLeavesNoZombie() {
    var child = new AtomicInteger();
    SubprocessSupervisor blind =
        SubprocessSupervisor.create(pid -> {
          child.set(pid);
          throw new SyscallException("pidfd_open", Errno.ENOMEM, "watch process " + pid);
        });
    Subprocess process = Subprocess.start(Subprocess.Spec.of("/bin/true"), blind);
    assertThatThrownBy(() -> exitOf(process)).hasCauseInstanceOf(IOException.class);
    assertThat(child.get()).isPositive();
    until(() -> Files.notExists(Path.of("/proc/" + child.get())));
  }

  @Test
  void reportsExitStatusAndOutput() throws Exception {
    Subprocess process = shell("echo out; echo err >&2; exit 3");
    assertThat(statusOf(process)).isEqualTo(3);
    assertThat(process.output()).isEqualTo("out\nerr\n");
    assertThat(process.pid()).isPositive();
  }

  @Test
  void keepsTheEndOfMuchOutputAndNeverBlocksTheWriter() throws Exception {
    Subprocess process = shell("i=0; while [ $i -lt 30000 ]; do echo line $i; i=$((i+1)); done");
    assertThat(statusOf(process)).isZero();
    assertThat(process.output()).startsWith("…").endsWith("line 29999\n");
    assertThat(process.output()).hasSize(Subprocess.MAX_OUTPUT_BYTES + 1);
  }

  @Test
  void outputLargerThanTheHeapChangesNoResult() throws Exception {
    assertThat(CappedJvm.run(16, Flood.class)).isEqualToIgnoringNewLines("3");
  }

  static final class Flood {
    public static void main(String[] arguments) throws Exception {
      System.out.println(
          statusOf(new SubprocessTest(true).shell("head -c 64000000 /dev/zero; exit 3")));
    }
  }

  @Test
  void anUnknownProgramIs127() throws Exception {
    Subprocess process = start(Subprocess.Spec.of("/nonexistent/slc-program"));
    assertThat(statusOf(process)).isEqualTo(127);
    assertThat(process.output()).contains("/nonexistent/slc-program");
  }

  @Test
  void argumentsMeetNoShell() throws Exception {
    Subprocess process = start(Subprocess.Spec.of("printf", "%s|", "$HOME", "a b", ""));
    assertThat(statusOf(process)).isZero();
    assertThat(process.output()).isEqualTo("$HOME|a b||");
  }

  @Test
  void theEnvironmentIsWhatWasGiven() throws Exception {
    Subprocess process =
        start(new Subprocess.Spec(List.of("env"), null, null, Map.of("SLUICE_STATE", "MASTER")));
    assertThat(statusOf(process)).isZero();
    assertThat(process.output().lines())
        .containsExactlyInAnyOrder(
            "SLUICE_STATE=MASTER",
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  }

  @Test
  void killReachesTheWholeGroup() throws Exception {
    // The shell waits for its child; both are in the group.
    Subprocess process = shell("sleep 1000 & echo $!; wait");
    long child = numberWritten(process);
    assertThat(alive(child)).isTrue();
    process.kill();
    assertThat(exitOf(process)).isEqualTo(new Subprocess.Exit.Signalled(9));
    until(() -> !alive(child));
  }

  @Test
  void aStatusLikeASignalsIsAStatus() throws Exception {
    assertThat(exitOf(shell("exit 137"))).isEqualTo(new Subprocess.Exit.Exited(137));
    assertThat(exitOf(shell("kill -SEGV $$"))).isEqualTo(new Subprocess.Exit.Signalled(11));
  }

  @Test
  void killReachesTheGroupOfATerminatedLeader() throws Exception {
    Subprocess process =
        shell("sh -c \"trap '' TERM; echo ready; while :; do sleep 0.05; done\" & echo $!; wait");
    until(() -> process.output().lines().filter(line -> !line.isBlank()).count() == 2);
    long child =
        Long.parseLong(
            process
                .output()
                .lines()
                .filter(line -> !line.equals("ready"))
                .findFirst()
                .orElseThrow());
    process.terminate();
    assertThat(exitOf(process)).isEqualTo(new Subprocess.Exit.Signalled(15));
    assertThat(alive(child)).isTrue();
    process.kill();
    until(() -> !alive(child));
  }

  /** The daemon's launcher blocks signals for its threads; a script must not inherit that. */
  @Test
  void noSignalIsBlockedOrIgnored() throws Exception {
    Subprocess process =
        start(
            Subprocess.Spec.of(
                "sed", "-n", "s/^Sig\\(Blk\\|Ign\\):[^0-9a-f]*//p", "/proc/self/status"));
    assertThat(statusOf(process)).isZero();
    long internal = 3L << 31; // 32 and 33 are the C library's own, and it ignores them in a child
    assertThat(process.output().lines())
        .hasSize(2)
        .allMatch(mask -> (Long.parseUnsignedLong(mask, 16) & ~internal) == 0);
  }

  @Test
  void noDescriptorOfOursIsInherited() throws Exception {
    try (var _ = java.nio.channels.ServerSocketChannel.open()) {
      Subprocess process = shell("ls /proc/$$/fd");
      assertThat(statusOf(process)).isZero();
      assertThat(process.output().lines()).containsExactly("0", "1", "2");
    }
  }

  @Test
  void terminateIsSigterm() throws Exception {
    Subprocess process =
        shell("trap 'echo bye; exit 7' TERM; echo $$; while :; do sleep 0.05; done");
    long pid = numberWritten(process);
    assertThat(pid).isEqualTo(process.pid());
    process.terminate();
    assertThat(statusOf(process)).isEqualTo(7);
    assertThat(process.output()).endsWith("bye\n");
    process.terminate(); // of what has ended: nothing
    process.kill();
  }

  @Test
  void aDaemonThatKeepsThePipeDoesNotKeepTheExit() throws Exception {
    Subprocess process = shell("sleep 1000 & echo $!");
    assertThat(statusOf(process)).isZero();
    long daemon = Long.parseLong(process.output().strip());
    assertThat(alive(daemon)).isTrue();
    assertThat(ProcessHandle.of(daemon).orElseThrow().destroyForcibly()).isTrue();
  }

  @Test
  void manyAtOnceLeaveNoDescriptorBehind() throws Exception {
    assertThat(statusOf(shell("true"))).isZero(); // what is opened once is open now
    long before = descriptors();
    List<Subprocess> all = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      all.add(shell("echo " + i + "; exit " + i));
    }
    for (int i = 0; i < 60; i++) {
      assertThat(statusOf(all.get(i))).isEqualTo(i);
      assertThat(all.get(i).output()).isEqualTo(i + "\n");
    }
    until(() -> descriptors() <= before);
  }

  private static long descriptors() {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void anUnknownUserFailsTheStart() {
    assumeTrue(Capabilities.has(Capability.SETUID), "needs root to become somebody else");
    Subprocess process = start(new Subprocess.Spec(List.of("true"), "slc-no-user", null, Map.of()));
    assertThatThrownBy(() -> statusOf(process))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(IOException.class)
        .hasMessageContaining("cannot run true: there is no user slc-no-user");
  }

  @Test
  void runsAsAnotherUser() throws Exception {
    assumeTrue(Capabilities.has(Capability.SETUID), "needs root to become somebody else");
    UnixAccounts.User nobody = UnixAccounts.user("nobody").orElseThrow();
    Subprocess process =
        start(
            new Subprocess.Spec(
                List.of("/bin/sh", "-c", "id -u; id -g; id -G"), "nobody", null, Map.of()));
    assertThat(statusOf(process)).isZero();
    assertThat(process.output())
        .isEqualTo(nobody.uid() + "\n" + nobody.gid() + "\n" + nobody.gid() + "\n");
    Subprocess withAll =
        start(new Subprocess.Spec(List.of("id", "-G"), "nobody", "daemon", Map.of(), true, false));
    assertThat(statusOf(withAll)).isZero();
    assertThat(withAll.output().strip().split(" "))
        .contains(Integer.toString(UnixAccounts.group("daemon").orElseThrow()));
    Subprocess grouped =
        start(
            new Subprocess.Spec(
                List.of("/bin/sh", "-c", "id -u; id -g"), "nobody", "daemon", Map.of()));
    assertThat(statusOf(grouped)).isZero();
    assertThat(grouped.output())
        .isEqualTo(nobody.uid() + "\n" + UnixAccounts.group("daemon").orElseThrow() + "\n");
  }

  /** Starts a script for another user, and returns its end. */
  public static final class Confined {
    private Confined() {}

    public static void main(String[] args) throws Exception {
      var spec =
          new Subprocess.Spec(
              List.of("id", "-u"), args[0], args.length > 1 ? args[1] : null, Map.of());
      Subprocess process = Subprocess.start(spec);
      try {
        Subprocess.Exit _ = process.exit().get();
        System.out.print("ran as " + process.output());
      } catch (ExecutionException e) {
        System.out.println(e.getMessage());
      }
    }
  }

  /** A container often gives root, but not the right to become another user. */
  @ParameterizedTest
  @CsvSource({"nobody, , cannot run id as user nobody", "root, daemon, group daemon"})
  void aScriptForAnotherUserNeverRunsAsRoot(String user, @Nullable String group, String expected)
      throws Exception {
    assumeTrue(Capabilities.has(Capability.SETUID), "needs root, to give it up in part");
    assertThat(confined(user, group)).contains(expected, "CAP_SETUID").doesNotContain("ran as");
  }

  @Test
  void aScriptForRootNeedsNoRightToBecomeAnother() throws Exception {
    assumeTrue(Capabilities.has(Capability.SETUID), "needs root, to give it up in part");
    assertThat(confined("root", null)).isEqualTo("ran as 0\n");
  }

  private static String confined(String user, @Nullable String group) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                "setpriv",
                "--bounding-set=-setuid,-setgid",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Confined.class.getName(),
                user));
    if (group != null) {
      command.add(group);
    }
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    return said;
  }

  /**
   * The program that the next test kills: it starts a process, writes down its number, and stays.
   */
  public static final class Parent {
    private Parent() {}

    public static void main(String[] args) throws Exception {
      String user = Capabilities.has(Capability.SETUID) ? "nobody" : null;
      Subprocess child =
          Subprocess.start(new Subprocess.Spec(List.of("sleep", "1000"), user, null, Map.of()));
      Path reported = Path.of(args[0]);
      for (boolean running = false; !running; ) {
        running =
            child.pid() != 0
                && Files.readString(Path.of("/proc/" + child.pid() + "/comm")).equals("sleep\n");
        LockSupport.parkNanos(1_000_000);
      }
      Path whole = Files.writeString(reported.resolveSibling("whole"), Long.toString(child.pid()));
      Path _ = Files.move(whole, reported);
      Subprocess.Exit _ = child.exit().get();
    }
  }

  @Test
  void diesWithItsParent(@TempDir Path directory) throws Exception {
    Path reported = directory.resolve("pid");
    Process parent =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Parent.class.getName(),
                reported.toString())
            .inheritIO()
            .start();
    try {
      until(() -> Files.exists(reported) || !parent.isAlive());
      long child = Long.parseLong(Files.readString(reported));
      assertThat(alive(child)).isTrue();
      Process _ = parent.destroyForcibly();
      until(() -> !alive(child));
    } finally {
      Process _ = parent.destroyForcibly();
    }
  }

  /** A pipe that nobody reads any more would end it with its next word. */
  @Test
  void whatAnIndependentOneLeavesMayGoOnWriting(@TempDir Path directory) throws Exception {
    Path done = directory.resolve("done");
    String script = "(sleep 0.2; echo one; echo two >&2; : > " + done + ") &";
    Subprocess process =
        start(
            new Subprocess.Spec(
                List.of("/bin/sh", "-c", script), null, null, Map.of(), false, true));
    assertThat(statusOf(process)).isZero();
    until(() -> Files.exists(done));
  }

  @Test
  void scriptsGetTheEnvironmentButForWhatIsMeantForUs() {
    assertThat(
            ScriptEnvironment.of(
                Map.of("SITE", "a", "NOTIFY_SOCKET", "/run/n", "SLUICE_NOROOT", "1", "IFS", ":")))
        .containsOnly(Map.entry("SITE", "a"));
  }

  private static long numberWritten(Subprocess process) {
    until(() -> process.output().endsWith("\n"));
    return Long.parseLong(process.output().strip());
  }

  /** Whether there is such a process and it is not a zombie. */
  private static boolean alive(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      return stat.charAt(stat.lastIndexOf(')') + 2) != 'Z';
    } catch (IOException _) {
      return false;
    }
  }

  private static void until(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as("a minute has passed").isNegative();
      LockSupport.parkNanos(1_000_000);
    }
  }
}
