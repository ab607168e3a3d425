package dev.sluice.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Controls the daemon of one director (a load balancer host) in the lab. It writes the
 * keepalived.conf, starts and signals the process, queries the daemon's state, and runs {@code
 * sluice} commands against it.
 *
 * <p>The daemon is a {@link Program}: sluice, or keepalived as a plain VRRP router. The same
 * scenario can therefore run with either of them in each position. Demos and tests call the methods
 * on their own thread, and the {@code await} methods block that thread.
 */
public final class LabDirector {
  /** The timeout is long, because some commands wait until the daemon has started. */
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

  private final LabHost host;
  private final Program program;
  private final Path folder;
  private final List<String> options = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private @Nullable LabProcess process;
  private int starts;

  /** The program that runs as a director's daemon. */
  public sealed interface Program {
    /** The sluice daemon, which is started with {@code sluice run} through the given launcher. */
    record Sluice(Path launcher) implements Program {}

    /** The keepalived of the Linux distribution. */
    record Keepalived(Path binary) implements Program {}

    /** Finds the installed keepalived, or throws a {@link LabException} if there is none. */
    static Keepalived keepalived() {
      return new Keepalived(
          ExternalCommand.find("keepalived")
              .orElseThrow(() ->
                  new LabException("keepalived is not installed: apt-get install keepalived")));
    }
  }

  private LabDirector(LabHost host, Program program, String configuration) {
    this.host = host;
    this.program = program;
    this.folder = host.lab().folder(host.name());
    configure(configuration);
  }

  /**
   * Creates a director that will run {@code program} with this keepalived.conf. The daemon is not
   * started yet.
   */
  public static LabDirector of(LabHost host, Program program, String configuration) {
    var director = new LabDirector(host, program, configuration);
    host.lab().register(director);
    return director;
  }

  /** Creates a director that will run sluice. */
  public static LabDirector sluice(LabHost host, Path launcher, String configuration) {
    return of(host, new Program.Sluice(launcher), configuration);
  }

  /** Creates a director that will run the distribution's keepalived. */
  public static LabDirector keepalived(LabHost host, String configuration) {
    return of(host, Program.keepalived(), configuration);
  }

  public LabHost host() {
    return host;
  }

  /** Writes the configuration file; a running daemon reads it on {@link #reload}. */
  public void configure(String configuration) {
    try {
      // Replace the file atomically, because an earlier reload may still be reading it.
      Path next = Files.writeString(folder.resolve("keepalived.next"), configuration);
      Files.move(next, configurationFile(), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(configurationFile(), e.getMessage()));
    }
  }

  /**
   * Adds arguments, such as {@code --xdp-mode native}, to the daemon's command line for all later
   * starts.
   */
  public LabDirector options(String... words) {
    options.addAll(List.of(words));
    return this;
  }

  /** Sets an environment variable of the daemon for all later starts. */
  public LabDirector environment(String name, String value) {
    environment.put(name, value);
    return this;
  }

  /** Returns the path of the daemon's keepalived.conf. */
  public Path configurationFile() {
    return folder.resolve("keepalived.conf");
  }

  /** Returns the runtime directory, which only sluice uses. */
  public Path runtimeDirectory() {
    return folder.resolve("run");
  }

  /** Starts the daemon and returns at once. */
  public LabDirector start() {
    starts++;
    process = host.start(programName(), command(), environment);
    return this;
  }

  /** Returns the process of the daemon's last start, or throws if it was never started. */
  public LabProcess process() {
    LabProcess running = process;
    if (running == null) {
      throw new LabException(host + ": the daemon was never started");
    }
    return running;
  }

  /** Returns whether the daemon was started, and was not stopped or killed since. */
  boolean isExpectedToRun() {
    return process != null && !process.wasEndRequested();
  }

  /** Returns {@code sluice} or {@code keepalived}. */
  public String programName() {
    return switch (program) {
      case Program.Sluice _ -> "sluice";
      case Program.Keepalived _ -> "keepalived";
    };
  }

  /** Makes the daemon reload its configuration, by sending SIGHUP. */
  public void reload() {
    process().signal("HUP");
  }

  /**
   * Returns whether the host has the VIP on a working device. It asks the kernel, not the daemon.
   */
  public boolean holds(String vip) {
    return host.holds(vip);
  }

  /**
   * Returns the output of {@code sluice status --json}, or an absent value if the daemon does not
   * respond. This works only with sluice.
   */
  public LenientJson status() {
    ExternalCommand.Result result = runCommandOnce("status", "--json");
    return result.status() == 0 ? LenientJson.parse(result.out()) : new LenientJson(null);
  }

  /**
   * Sends a request without arguments, such as {@code status}, directly to the control socket,
   * which is cheaper than {@link #runCommand}. The result is absent if the daemon does not respond.
   * This works only with sluice.
   */
  public LenientJson query(String requestType) {
    return query(runtimeDirectory(), requestType);
  }

  /**
   * Sends a request without arguments to the daemon with this runtime directory. The result is
   * absent if the daemon does not respond.
   */
  static LenientJson query(Path runtimeDirectory, String requestType) {
    return send(runtimeDirectory, "{\"verb\":\"%s\"}".formatted(requestType));
  }

  /**
   * Sends a request, given as one line of JSON, to the control socket. Unlike with {@link #query},
   * the request may have arguments.
   */
  public LenientJson send(String request) {
    return send(runtimeDirectory(), request);
  }

  private static LenientJson send(Path runtimeDirectory, String line) {
    var socket = UnixDomainSocketAddress.of(runtimeDirectory.resolve("control.sock"));
    try (var channel = SocketChannel.open(socket)) {
      ByteBuffer request = ByteBuffer.wrap((line + "\n").getBytes(StandardCharsets.UTF_8));
      while (request.hasRemaining()) {
        channel.write(request);
      }
      var in = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
      String response = in.readLine();
      return response == null ? new LenientJson(null) : LenientJson.parse(response);
    } catch (IOException _) {
      return new LenientJson(null);
    }
  }

  /**
   * Returns the named VRRP instance from the daemon's status, or an absent value if it is not
   * there.
   */
  public LenientJson vrrp(String instance) {
    return query("status").get("vrrp").items().stream()
        .filter(each -> each.get("name").text().equals(instance))
        .findFirst()
        .orElse(new LenientJson(null));
  }

  /**
   * Returns the state of the named VRRP instance, such as {@code MASTER}, or an empty string if it
   * is unknown.
   */
  public String vrrpState(String instance) {
    return vrrp(instance).get("state").text();
  }

  /**
   * Returns the state of a real server in the first service that has it, or an empty string if it
   * is unknown.
   */
  public String realState(String address) {
    return realStates(address).findFirst().orElse("");
  }

  private Stream<String> realStates(String address) {
    return query("status").get("services").items().stream()
        .flatMap(service -> service.get("reals").items().stream())
        .filter(real -> real.get("address").text().equals(address))
        .map(real -> real.get("state").text());
  }

  /**
   * Returns whether this director has received all connections of some peer through {@code
   * connection_sync}.
   */
  public boolean isInSync() {
    return query("status").get("peers").items().stream()
        .anyMatch(peer -> peer.get("taking").get("state").text().equals("in_step"));
  }

  /** Returns the number of established connections in the data plane, across all services. */
  public long connections() {
    return query("status").get("services").items().stream()
        .flatMap(service -> service.get("reals").items().stream())
        .mapToLong(real -> real.get("active").number())
        .sum();
  }

  /**
   * Returns whether this director is MASTER: it has the VIP and, with sluice, also reports that
   * state. The VIP alone proves nothing, because a killed daemon leaves it behind. Throws if the
   * daemon has ended, so that a wait fails early.
   */
  public boolean isMaster(String instance, String vip) {
    if (!process().alive()) {
      throw new LabException("the daemon has ended: %s%n%s".formatted(process(), process().log()));
    }
    return holds(vip)
        && switch (program) {
          case Program.Sluice _ -> vrrpState(instance).equals("MASTER");
          case Program.Keepalived _ -> true;
        };
  }

  /** Waits until {@link #isMaster} is true. */
  public void awaitMaster(String instance, String vip) {
    host.lab().await(this + " to be MASTER", () -> isMaster(instance, vip));
  }

  /**
   * Waits until the data plane has the current table. The status can show a change before clients
   * notice it: the data plane may be loading or growing, or its next update may wait for a backoff.
   */
  public void awaitTable() {
    host.lab()
        .await(
            "the data plane of " + this + " to have the current table",
            () -> {
              LenientJson plane = query("status").get("plane");
              return plane.present() && !plane.get("table_pending").text().equals("true");
            });
  }

  /** Waits until {@link #realState} reports this state, and the data plane follows it. */
  public void awaitReal(String address, String state) {
    Await.until(
        address + " to be " + state + " at " + this,
        Lab.AWAIT_TIMEOUT,
        () -> realState(address).equals(state),
        () -> query("status") + "\n" + host.lab().logs(40));
    awaitTable();
  }

  /** Waits as {@link #awaitReal} does, but for all services of the server, not only the first. */
  public void awaitRealEverywhere(String address, String state) {
    host.lab()
        .await(
            address + " to be " + state + " in all services of " + this,
            () -> realStates(address).distinct().toList().equals(List.of(state)));
    awaitTable();
  }

  /**
   * Waits until the instance is BACKUP and has received an advert from the master with this
   * address.
   */
  public void awaitBackupOf(String instance, String master) {
    host.lab()
        .await(
            this + " to follow " + master,
            () -> {
              LenientJson vrrp = vrrp(instance);
              return vrrp.get("state").text().equals("BACKUP")
                  && vrrp.get("master").text().equals(master);
            });
  }

  /**
   * Waits until the data plane is attached to a device at this hook, named as in {@code status},
   * such as {@code tcx}.
   */
  public void awaitHook(String device, String hook) {
    Await.until(
        device + " to have " + hook,
        Lab.AWAIT_TIMEOUT,
        () ->
            query("status").get("plane").get("interfaces").items().stream()
                .anyMatch(each ->
                    each.get("name").text().equals(device) && each.get("hook").text().equals(hook)),
        () -> query("status").get("plane") + "\n" + host.lab().logs(20));
  }

  /**
   * Repeats a sluice command, such as {@code why vip X}, until a single output contains all the
   * given texts, as matched by {@link PhraseMatcher}.
   */
  public void awaitOutput(String command, String... texts) {
    String[] words = command.split(" ", -1);
    Await.until(
        List.of(texts) + " from " + command,
        Lab.AWAIT_TIMEOUT,
        () -> {
          String out = runCommand(words).out();
          return Stream.of(texts).allMatch(text -> PhraseMatcher.isIn(out, text));
        },
        () -> runCommand(words).out());
  }

  /** Waits until {@link #isInSync} is true. */
  public void awaitInSync() {
    host.lab().await(this + " to be in sync with its peer", this::isInSync);
  }

  /** Waits until another director is ready to take over this director's VIPs. */
  public void awaitSuccessor() {
    host.lab()
        .await("a successor", () -> runCommand("drain", "director", "--dry-run").status() == 0);
  }

  /**
   * Runs a sluice command against this daemon, and retries while the daemon reports that it is
   * still starting.
   */
  public ExternalCommand.Result runCommand(String... words) {
    return Await.value(
        this + " to have started",
        Lab.AWAIT_TIMEOUT,
        () ->
            Optional.of(runCommandOnce(words))
                .filter(result -> !result.err().contains("is still starting")),
        () -> host.lab().logs(40));
  }

  private ExternalCommand.Result runCommandOnce(String... words) {
    List<String> command = new ArrayList<>(List.of(sluiceLauncher().toString()));
    command.addAll(List.of(words));
    command.addAll(List.of("--runtime-dir", runtimeDirectory().toString()));
    return host.lab().commandRunner().run(host, command, COMMAND_TIMEOUT);
  }

  /** Returns the line with which a person runs a sluice command against this daemon. */
  String shellCommand(String words) {
    return "nsenter --net=%s %s --runtime-dir %s %s"
        .formatted(
            host.namespaceFile(), quoted(sluiceLauncher()), quoted(runtimeDirectory()), words);
  }

  private static String quoted(Path path) {
    String text = path.toAbsolutePath().toString();
    return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  private Path sluiceLauncher() {
    if (!(program instanceof Program.Sluice sluice)) {
      throw new LabException(host + " runs keepalived, so it cannot run a command of sluice");
    }
    return sluice.launcher();
  }

  private List<String> command() {
    List<String> command = new ArrayList<>(programCommand());
    command.addAll(options);
    return command;
  }

  private List<String> programCommand() {
    return switch (program) {
      case Program.Sluice sluice ->
          // Give the director a host name of its own, by which its peers report it.
          List.of(
              "unshare",
              "--uts",
              "sh",
              "-c",
              "hostname \"$0\" && exec \"$@\"",
              host.name(),
              sluice.launcher().toString(),
              "run",
              "-f",
              configurationFile().toString(),
              "--runtime-dir",
              runtimeDirectory().toString());
      case Program.Keepalived keepalived ->
          List.of(
              keepalived.binary().toString(),
              "--dont-fork",
              "--log-console",
              "--log-detail",
              "--vrrp",
              "--use-file",
              configurationFile().toString(),
              "--pid",
              pidFile("keepalived").toString(),
              "--vrrp_pid",
              pidFile("vrrp").toString(),
              "--checkers_pid",
              pidFile("checkers").toString(),
              // Use a private pid file, because keepalived does not start while the shared
              // /run/bfd.pid names a live process.
              "--bfd_pid",
              pidFile("bfd").toString());
    };
  }

  /**
   * Returns a pid file that is unique to this start. keepalived refuses to start while the process
   * in an old pid file exists, and a killed child remains as a zombie until init reaps it.
   */
  private Path pidFile(String part) {
    return folder.resolve(part + "-" + starts + ".pid");
  }

  @Override
  public String toString() {
    return host + " (" + programName() + ")";
  }
}
