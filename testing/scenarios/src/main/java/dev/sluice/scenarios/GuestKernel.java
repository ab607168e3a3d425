package dev.sluice.scenarios;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.LabException;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs commands in a guest Linux kernel with IPVS, for tests on hosts whose own kernel lacks IPVS.
 * The guest is Debian's user-mode-linux, a kernel that runs as an ordinary process. Commands are
 * passed through its console, one at a time, and block the caller.
 *
 * <p>The guest sees the host's files read-only; {@code /run} and {@code /tmp} are its own and empty
 * at first. It has one processor and only the networks that are created inside it, and loads
 * modules on demand.
 */
public final class GuestKernel implements AutoCloseable {
  private static final Path MODULES = Path.of("/usr/lib/uml/modules");
  private static final Duration START = Duration.ofMinutes(2);
  private static final Duration END = Duration.ofSeconds(20);

  /** Before the exit code of each command; the console carries its output, too. */
  private static final String MARK = "@guest ";

  private final Path folder;
  private final Process process;
  private final BufferedReader console;
  private int commands;

  private GuestKernel(Path folder, Process process) {
    this.folder = folder;
    this.process = process;
    this.console =
        new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
  }

  /**
   * Returns what this host lacks to run a guest, with the command that installs it, or empty if
   * nothing is missing.
   */
  public static Optional<String> missingPrerequisite() {
    if (ExternalCommand.find("linux.uml").isEmpty() || !Files.isDirectory(MODULES)) {
      return Optional.of("a kernel with IPVS needs linux.uml: apt-get install user-mode-linux");
    }
    return ExternalCommand.find("modprobe").isEmpty()
        ? Optional.of("a kernel with IPVS needs modprobe: apt-get install kmod")
        : Optional.empty();
  }

  /**
   * Starts one, which takes some seconds.
   *
   * @param folder for its files; it has to exist until {@link #close}
   * @param checkout stays visible, wherever it lies; so do class path and module path
   * @param megabytes its memory; what it does not use costs nothing
   */
  public static GuestKernel start(Path folder, Path checkout, int megabytes) {
    Path init = folder.resolve("init");
    try {
      Files.writeString(init, init(folder, checkout));
      if (!init.toFile().setExecutable(true)) {
        throw new IOException("cannot make " + init + " executable");
      }
      Process process =
          ExternalCommand.processBuilder(command(folder, init, megabytes))
              .redirectError(folder.resolve("kernel.log").toFile())
              .start();
      var guest = new GuestKernel(folder, process);
      guest.awaitResponse("the start of a kernel with IPVS", START);
      return guest;
    } catch (IOException e) {
      throw new LabException("cannot start a kernel with IPVS: " + e.getMessage());
    }
  }

  private static List<String> command(Path folder, Path init, int megabytes) {
    return List.of(
        "linux.uml",
        "mem=" + megabytes + "M",
        "rootfstype=hostfs",
        "rootflags=/",
        "ro",
        "quiet",
        "loglevel=1",
        "uml_dir=" + folder,
        "init=" + init,
        "con=null",
        "con0=fd:0,fd:1");
  }

  private static String init(Path folder, Path checkout) {
    return """
    #!/bin/bash
    export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp
    mount -t proc proc /proc
    mount -t sysfs sys /sys
    mount -t tmpfs tmpfs /run
    mkdir -p /run/outside /run/commands /run/modules/lib
    mount --bind /tmp /run/outside
    mount --bind '%4$s' /run/commands
    mount -t tmpfs tmpfs /tmp
    for kept in %1$s; do
      [ -e "/tmp/$kept" ] || { mkdir -p "/tmp/$kept" && mount --bind "/run/outside/$kept" "/tmp/$kept"; }
    done
    ln -s '%2$s' /run/modules/lib/modules
    printf '#!/bin/sh\\nexec modprobe -d /run/modules "$@"\\n' >/run/modprobe
    chmod +x /run/modprobe
    echo /run/modprobe >/proc/sys/kernel/modprobe
    ip link set lo up
    stty -echo -icrnl -onlcr
    echo '%3$s0'
    while read -r script; do
      bash "/run/commands/$script" </dev/null 2>&1
      echo "%3$s$?"
    done
    echo o >/proc/sysrq-trigger
    sleep 60
    """
        .formatted(keptInTmp(checkout), MODULES, MARK, folder);
  }

  /** The folders below /tmp that hold the checkout or our libraries, as words for the shell. */
  private static String keptInTmp(Path checkout) {
    Path tmp = Path.of("/tmp");
    Stream<Path> libraries =
        Stream.of("java.class.path", "jdk.module.path")
            .flatMap(name -> Stream.of(System.getProperty(name, "").split(File.pathSeparator, -1)))
            .map(Path::of);
    return Stream.concat(Stream.of(checkout), libraries)
        .map(path -> path.toAbsolutePath().normalize())
        .filter(path -> path.startsWith(tmp) && path.getNameCount() > 1)
        .map(path -> path.getName(1).toString())
        .filter(name -> Files.isDirectory(tmp.resolve(name)))
        .distinct()
        .map(GuestKernel::quoted)
        .collect(Collectors.joining(" "));
  }

  private static String quoted(String word) {
    return "'" + word.replace("'", "'\\''") + "'";
  }

  /**
   * Runs a command as root to its end; both its outputs are in {@code out}, as one.
   *
   * @throws LabException when it takes longer; the guest is of no use then
   */
  public ExternalCommand.Result run(List<String> command, Duration limit) {
    String script = "command-" + ++commands;
    var words = new StringBuilder();
    command.forEach(word -> words.append(quoted(word)).append(' '));
    try {
      Files.writeString(folder.resolve(script), words.append('\n'));
      process.outputWriter(StandardCharsets.UTF_8).append(script + "\n").flush();
    } catch (IOException e) {
      throw new LabException("cannot ask the kernel with IPVS: " + e.getMessage());
    }
    String what = command.getFirst() + " in the kernel with IPVS";
    Response answer = awaitResponse(what, limit);
    return new ExternalCommand.Result(command, answer.status(), answer.text(), "");
  }

  /** Whether it can take a command. */
  public boolean alive() {
    return process.isAlive();
  }

  private record Response(int status, String text) {}

  private Response awaitResponse(String what, Duration limit) {
    var text = new StringWriter();
    var status = new CompletableFuture<Integer>();
    Thread.startVirtualThread(() -> read(text, status));
    try {
      return new Response(status.get(limit.toMillis(), TimeUnit.MILLISECONDS), text.toString());
    } catch (TimeoutException _) {
      close();
      throw new LabException(
          "%s did not end within %d s:%n%s".formatted(what, limit.toSeconds(), text));
    } catch (ExecutionException e) {
      throw new LabException(
          "%s: the kernel has ended: %s%n%s".formatted(what, e.getCause(), text));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      close();
      throw new LabException("interrupted while waiting for " + what);
    }
  }

  /** Collects what the console says until the next exit code. */
  private void read(StringWriter text, CompletableFuture<Integer> status) {
    try {
      for (String line = console.readLine(); line != null; line = console.readLine()) {
        // What a command wrote last may have no end of line.
        int mark = line.indexOf(MARK);
        if (mark >= 0) {
          text.append(line, 0, mark);
          status.complete(Integer.parseInt(line.substring(mark + MARK.length()).strip()));
          return;
        }
        text.append(line).append("\n");
      }
      status.completeExceptionally(new IOException("see " + folder.resolve("kernel.log")));
    } catch (IOException | NumberFormatException e) {
      status.completeExceptionally(e);
    }
  }

  /**
   * Shuts the guest down by closing its console, which ends its init script. Kills the guest if
   * that fails.
   */
  @Override
  public void close() {
    List<ProcessHandle> parts = process.descendants().toList();
    try {
      process.getOutputStream().close();
      if (process.waitFor(END.toMillis(), TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (IOException _) {
      // It has ended.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    parts.forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
