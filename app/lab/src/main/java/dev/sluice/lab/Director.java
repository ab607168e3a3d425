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
 * A host that runs a VRRP router (and, where it is sluice, a load balancer) from a keepalived.conf.
 * The router is a {@link Program}, so that one scenario runs with sluice and keepalived in either
 * place.
 */
public final class Director {
  /** Some verbs wait until the daemon has started. */
  private static final Duration VERB_DEADLINE = Duration.ofMinutes(2);

  private final Host host;
  private final Program program;
  private final Path folder;
  private final List<String> options = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private @Nullable LabProcess process;
  private int starts;

  /** The daemon of a director. */
  public sealed interface Program {
    /** {@code sluice run}, started by the launcher at that path. */
    record Sluice(Path launcher) implements Program {}

    /** The distribution's keepalived. */
    record Keepalived(Path binary) implements Program {}

    /** The distribution's keepalived, where installed. */
    static Keepalived keepalived() {
      return new Keepalived(
          Command.find("keepalived")
              .orElseThrow(() ->
                  new LabException("keepalived is not installed: apt-get install keepalived")));
    }
  }

  private Director(Host host, Program program, String configuration) {
    this.host = host;
    this.program = program;
    this.folder = host.lab().folder(host.name());
    configure(configuration);
  }

  /** A director that runs {@code program} with this keepalived.conf; not started yet. */
  public static Director of(Host host, Program program, String configuration) {
    return new Director(host, program, configuration);
  }

  /** A director that runs sluice. */
  public static Director sluice(Host host, Path launcher, String configuration) {
    return of(host, new Program.Sluice(launcher), configuration);
  }

  /** A director that runs the distribution's keepalived. */
  public static Director keepalived(Host host, String configuration) {
    return of(host, Program.keepalived(), configuration);
  }

  /** The host. */
  public Host host() {
    return host;
  }

  /** Writes the configuration file; a running daemon reads it on {@link #reload}. */
  public void configure(String configuration) {
    try {
      // An earlier reload may still be reading, and must not find half a file.
      Path next = Files.writeString(folder.resolve("keepalived.next"), configuration);
      Files.move(next, configurationFile(), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(configurationFile(), e.getMessage()));
    }
  }

  /** Adds words to its command line, from the next start on, as {@code --xdp-mode native}. */
  public Director options(String... words) {
    options.addAll(List.of(words));
    return this;
  }

  /** Sets a variable of its environment, from the next start on. */
  public Director environment(String name, String value) {
    environment.put(name, value);
    return this;
  }

  /** The path of its keepalived.conf. */
  public Path configurationFile() {
    return folder.resolve("keepalived.conf");
  }

  /** The daemon's runtime directory (sluice). */
  public Path runtimeDirectory() {
    return folder.resolve("run");
  }

  /** Starts the daemon and returns at once. */
  public Director start() {
    starts++;
    process = host.start(programName(), command(), environment);
    return this;
  }

  /** The daemon's process. */
  public LabProcess process() {
    LabProcess running = process;
    if (running == null) {
      throw new LabException(host + ": the daemon was never started");
    }
    return running;
  }

  /** {@code sluice} or {@code keepalived}. */
  public String programName() {
    return switch (program) {
      case Program.Sluice _ -> "sluice";
      case Program.Keepalived _ -> "keepalived";
    };
  }

  /** SIGHUP. */
  public void reload() {
    process().signal("HUP");
  }

  /**
   * Whether it holds the VIP on any device: the kernel's own answer, whatever the daemon believes.
   */
  public boolean holds(String vip) {
    return host.holds(vip);
  }

  /**
   * {@code sluice status --json}; absent while the daemon does not answer. Only where the program
   * is sluice.
   */
  public Json status() {
    Command.Result result = once("status", "--json");
    return result.status() == 0 ? Json.parse(result.out()) : new Json(null);
  }

  /**
   * The daemon's answer to a verb, asked at its control socket, which costs less than a {@link
   * #verb}; absent while nobody answers. Only where the program is sluice.
   */
  public Json ask(String verb) {
    return ask(runtimeDirectory(), verb);
  }

  /** The answer of any daemon to a verb, by its runtime directory; absent while nobody answers. */
  static Json ask(Path runtimeDirectory, String verb) {
    return send(runtimeDirectory, "{\"verb\":\"%s\"}".formatted(verb));
  }

  /** The same as {@link #ask} for a request with further fields, as one line of JSON. */
  public Json send(String request) {
    return send(runtimeDirectory(), request);
  }

  private static Json send(Path runtimeDirectory, String line) {
    var socket = UnixDomainSocketAddress.of(runtimeDirectory.resolve("control.sock"));
    try (var channel = SocketChannel.open(socket)) {
      ByteBuffer request = ByteBuffer.wrap((line + "\n").getBytes(StandardCharsets.UTF_8));
      while (request.hasRemaining()) {
        channel.write(request);
      }
      var in = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
      String answer = in.readLine();
      return answer == null ? new Json(null) : Json.parse(answer);
    } catch (IOException _) {
      return new Json(null);
    }
  }

  /** The VRRP instance of that name in the daemon's status; absent while unknown. */
  public Json vrrp(String instance) {
    return ask("status").get("vrrp").items().stream()
        .filter(each -> each.get("name").text().equals(instance))
        .findFirst()
        .orElse(new Json(null));
  }

  /** The state word of the VRRP instance of that name; empty while unknown. */
  public String vrrpState(String instance) {
    return vrrp(instance).get("state").text();
  }

  /**
   * The state word of a real server in {@link #status}, whichever service it is in; empty while
   * unknown.
   */
  public String realState(String address) {
    return realStates(address).findFirst().orElse("");
  }

  private Stream<String> realStates(String address) {
    return ask("status").get("services").items().stream()
        .flatMap(service -> service.get("reals").items().stream())
        .filter(real -> real.get("address").text().equals(address))
        .map(real -> real.get("state").text());
  }

  /** Whether it has all connections of another director, by {@code connection_sync}. */
  public boolean isInStep() {
    return ask("status").get("peers").items().stream()
        .anyMatch(peer -> peer.get("taking").get("state").text().equals("in_step"));
  }

  /** The number of established connections that its plane knows, of all services. */
  public long connections() {
    return ask("status").get("services").items().stream()
        .flatMap(service -> service.get("reals").items().stream())
        .mapToLong(real -> real.get("active").number())
        .sum();
  }

  /**
   * Whether it is MASTER: it holds the VIP and, where the program is sluice, says so. A killed
   * daemon leaves its VIP behind, so the address alone proves nothing. Fails when the daemon has
   * ended: nothing is to be waited for.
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

  /** Waits until it {@link #isMaster}. */
  public void awaitMaster(String instance, String vip) {
    host.lab().await(this + " to be MASTER", () -> isMaster(instance, vip));
  }

  /** Waits for the {@link #realState} of a real server. */
  public void awaitReal(String address, String state) {
    Await.until(
        address + " to be " + state + " at " + this,
        Lab.PATIENCE,
        () -> realState(address).equals(state),
        () -> ask("status") + "\n" + host.lab().logs(40));
  }

  /** Waits until a real server has this state in all its services, not only in the first. */
  public void awaitRealEverywhere(String address, String state) {
    host.lab()
        .await(
            address + " to be " + state + " in all services of " + this,
            () -> realStates(address).distinct().toList().equals(List.of(state)));
  }

  /** Waits until it is BACKUP and has received an advert of the master with this address. */
  public void awaitBackupOf(String instance, String master) {
    host.lab()
        .await(
            this + " to follow " + master,
            () -> {
              Json vrrp = vrrp(instance);
              return vrrp.get("state").text().equals("BACKUP")
                  && vrrp.get("master").text().equals(master);
            });
  }

  /** Waits until its plane has a device by this hook, as {@code status} calls it: tcx. */
  public void awaitHook(String device, String hook) {
    Await.until(
        device + " to have " + hook,
        Lab.PATIENCE,
        () ->
            ask("status").get("plane").get("interfaces").items().stream()
                .anyMatch(each ->
                    each.get("name").text().equals(device) && each.get("hook").text().equals(hook)),
        () -> ask("status").get("plane") + "\n" + host.lab().logs(20));
  }

  /** Waits until one output of a command, as {@code why vip X}, has each {@link Phrase}. */
  public void awaitOutput(String command, String... texts) {
    String[] words = command.split(" ", -1);
    Await.until(
        List.of(texts) + " from " + command,
        Lab.PATIENCE,
        () -> {
          String out = verb(words).out();
          return Stream.of(texts).allMatch(text -> Phrase.isIn(out, text));
        },
        () -> verb(words).out());
  }

  /** Waits until it {@link #isInStep}. */
  public void awaitInStep() {
    host.lab().await(this + " to be in sync with its peer", this::isInStep);
  }

  /** Waits until another director is ready to take its addresses over. */
  public void awaitSuccessor() {
    host.lab().await("a successor", () -> verb("drain", "director", "--dry-run").status() == 0);
  }

  /**
   * Runs a sluice verb against this daemon, and again while the daemon says that it is starting.
   */
  public Command.Result verb(String... words) {
    return Await.value(
        this + " to have started",
        Lab.PATIENCE,
        () ->
            Optional.of(once(words)).filter(result -> !result.err().contains("is still starting")),
        () -> host.lab().logs(40));
  }

  private Command.Result once(String... words) {
    if (!(program instanceof Program.Sluice sluice)) {
      throw new LabException(host + " runs keepalived, so it cannot run a command of sluice");
    }
    List<String> command = new ArrayList<>(List.of(sluice.launcher().toString()));
    command.addAll(List.of(words));
    command.addAll(List.of("--runtime-dir", runtimeDirectory().toString()));
    return host.lab().verbs().run(host, command, VERB_DEADLINE);
  }

  private List<String> command() {
    List<String> command = new ArrayList<>(programCommand());
    command.addAll(options);
    return command;
  }

  private List<String> programCommand() {
    return switch (program) {
      case Program.Sluice sluice ->
          // A machine has a name of its own, which other directors tell.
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
              // While a living process is in the machine's /run/bfd.pid, no keepalived starts.
              "--bfd_pid",
              pidFile("bfd").toString());
    };
  }

  /**
   * A new one for each start: keepalived refuses to start while the pid in an old file exists, and
   * a killed child exists, as a zombie, until the machine's init cares to reap it.
   */
  private Path pidFile(String part) {
    return folder.resolve(part + "-" + starts + ".pid");
  }

  @Override
  public String toString() {
    return host + " (" + programName() + ")";
  }
}
