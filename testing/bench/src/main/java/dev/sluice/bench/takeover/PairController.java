package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.LenientJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Starts, kills, freezes, reloads and switches over the two directors of a {@link Network}, and
 * waits until they are ready again. The directors run either sluice, or keepalived with HAProxy.
 * {@code master} is always lb1 and {@code backup} is always lb2, whichever has the VIPs at the
 * moment. The methods block the benchmark's thread.
 */
final class PairController {
  static final Duration FREEZE = Duration.ofSeconds(2);

  /**
   * The time between two status requests. Each costs the daemons CPU time, which would show in the
   * measurement.
   */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private static final String STATUS_WITHOUT_SERVICES = "{\"verb\":\"status\",\"name\":\"\"}";

  /** What {@code sluice drain director --dry-run} sends. */
  private static final String TRY_DRAIN = "{\"verb\":\"director\",\"director\":{\"dry_run\":true}}";

  /** Writes sluice's file for a key, and for the weight that a reload changes. */
  interface Configuration {
    String text(Path key, int weight);
  }

  final LabDirector master;
  final LabDirector backup;
  private final Network network;
  private final Path folder;

  /** The source of sluice's configuration, or null if the directors run keepalived with HAProxy. */
  private final @Nullable Configuration sluice;

  private final Map<LabDirector, LabProcess> proxies = new HashMap<>();

  /** The column whose port and servers HAProxy has. */
  private MatrixColumn proxied = MatrixColumn.HAPROXY;

  private int weight = 1;

  private PairController(
      Network network, LabDirector master, LabDirector backup, @Nullable Configuration sluice) {
    this.network = network;
    this.master = master;
    this.backup = backup;
    this.sluice = sluice;
    folder = network.lab.folder("pair");
  }

  /** Two directors with sluice, not started yet. */
  static PairController ofSluice(Network network, Path launcher, Configuration configuration) {
    return ofSluice(network, launcher, launcher, configuration);
  }

  /** The same, with another build on the backup. */
  static PairController ofSluice(
      Network network, Path launcher, Path backupLauncher, Configuration configuration) {
    LabHost first = network.directors.getFirst();
    first.exec(launcher.toString(), "sync-key", key(network).toString());
    String text = configuration.text(key(network), 1);
    return new PairController(
        network,
        LabDirector.sluice(first, launcher, text),
        LabDirector.sluice(network.directors.getLast(), backupLauncher, text),
        configuration);
  }

  /**
   * Two directors with keepalived and HAProxy, not started yet.
   *
   * @param cable whether the adverts use the {@link Configurations#CABLE}
   */
  static PairController ofHaproxy(Network network, MatrixColumn proxied, boolean cable) {
    List<LabHost> hosts = network.directors;
    var pair =
        new PairController(
            network,
            LabDirector.keepalived(
                hosts.getFirst(), Configurations.keepalived(network.families, 150, cable)),
            LabDirector.keepalived(
                hosts.getLast(), Configurations.keepalived(network.families, 140, cable)),
            null);
    pair.proxied = proxied;
    return pair;
  }

  private static Path key(Network network) {
    return network.lab.folder("pair").resolve("sync.key");
  }

  /** Starts both, and waits until the backup could take over. */
  void start() {
    boot(master);
    boot(backup);
    awaitReady();
  }

  /** Applies an event, and waits until the VIPs are on the expected director. */
  void cause(MatrixEvent event) {
    switch (event) {
      case POWER -> cutPower(master);
      case CABLE -> network.pullCables(master.host());
      case STOP -> master.process().terminate(Lab.AWAIT_TIMEOUT);
      case KILL -> master.process().kill();
      case FREEZE -> {
        master.process().signal("STOP");
        BenchRun.sleep(FREEZE);
        master.process().signal("CONT");
      }
      case CRASH -> replaceMaster();
      case UPGRADE -> {
        // As packaging/systemd/replace-daemon does.
        command(master, "reload");
        command(master, "drain", "director", "--until-restart");
        replaceMaster();
      }
      case BACKUP -> cutPower(backup);
      case SWITCHOVER -> switchOver();
      case RELOAD -> reload();
    }
    if (event.returnTitle.isEmpty()) {
      awaitReady();
    } else if (event != MatrixEvent.BACKUP) {
      network.lab.await("lb2 to take over", () -> holdsAll(backup));
    }
  }

  /** Takes an event back, and waits until the pair is ready for the next one. */
  void undo(MatrixEvent event) {
    switch (event) {
      case POWER -> restorePower(master);
      case CABLE -> network.plugCables(master.host());
      case STOP, KILL -> master.start();
      case BACKUP -> restorePower(backup);
      case SWITCHOVER -> switchBack();
      case FREEZE, CRASH, UPGRADE, RELOAD -> {}
    }
    awaitReady();
  }

  void switchOver() {
    switchInstances(false);
  }

  void switchBack() {
    switchInstances(true);
  }

  private void switchInstances(boolean back) {
    for (Family family : network.families) {
      String command =
          """
          {"verb":"switchover","switchover":{"instance":"%s","back":%s}}\
          """
              .formatted(family.optionName(), back);
      request(master, command, "done");
    }
  }

  private static boolean hasPeerInSync(LenientJson status) {
    return status.get("peers").items().stream()
        .anyMatch(peer -> peer.get("taking").get("state").text().equals("in_step"));
  }

  /** Sends a command to the control socket, which spares the start of a JVM during the traffic. */
  private static void request(LabDirector director, String request, String expectedResult) {
    LenientJson response = director.send(request);
    if (!response.get("result").text().equals(expectedResult)) {
      throw new LabException(
          "%s answered %s with %s".formatted(director, request, response.text()));
    }
  }

  /** Raises a server's weight on both directors. */
  void reload() {
    String text = Objects.requireNonNull(sluice).text(key(network), ++weight);
    for (LabDirector director : List.of(backup, master)) {
      director.configure(text);
      request(director, "{\"verb\":\"reload\"}", "in_force");
    }
  }

  static void command(LabDirector director, String... arguments) {
    String _ = director.runCommand(arguments).orThrow();
  }

  private void replaceMaster() {
    master.process().kill();
    master.start();
  }

  /**
   * Simulates a power cut. The director is isolated first, so nobody notices its stop, which
   * removes the addresses and the data plane.
   */
  void cutPower(LabDirector director) {
    network.isolate(director.host());
    LabProcess proxy = proxies.remove(director);
    if (proxy != null) {
      proxy.kill();
    }
    director.process().terminate(Lab.AWAIT_TIMEOUT);
  }

  void restorePower(LabDirector director) {
    network.readmit(director.host());
    boot(director);
  }

  private void boot(LabDirector director) {
    if (sluice == null) {
      LabHost host = director.host();
      int number = 11 + network.directors.indexOf(host);
      Path file = folder.resolve(host.name() + ".cfg");
      try {
        Files.writeString(file, Configurations.haproxy(network.families, proxied, number));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      proxies.put(
          director, host.start("haproxy", List.of("haproxy", "-db", "-f", file.toString())));
      network.lab.await(
          "HAProxy to listen",
          () -> host.exec("ss", "-Hltn").lines().count() == network.families.size());
    }
    director.start();
  }

  /**
   * Returns whether a director is master in all families. It tests the gateway addresses, because a
   * director that is also a server keeps the VIP on its loopback.
   */
  boolean holdsAll(LabDirector director) {
    return network.families.stream().allMatch(family -> director.holds(family.gateway()));
  }

  /** Whether lb1 has the VIPs of all families, and lb2 has none. */
  boolean hasOnlyFirstMaster() {
    return holdsAll(master) && network.families.stream().noneMatch(f -> backup.holds(f.gateway()));
  }

  private void awaitReady() {
    network.lab.await(
        "lb1 to be the only master, with a backup in sync",
        () -> {
          BenchRun.sleep(POLL_INTERVAL);
          return isReady();
        });
  }

  /**
   * Returns whether lb1 is the only master and lb2 could take over. The cheapest test comes first.
   * The addresses alone prove nothing, because a killed daemon leaves them behind.
   */
  boolean isReady() {
    if (!hasOnlyFirstMaster()) {
      return false;
    }
    return sluice == null
        || (isInSyncAs(master, "MASTER")
            && isInSyncAs(backup, "BACKUP")
            && master.send(TRY_DRAIN).get("result").text().equals("possible"));
  }

  private static boolean isInSyncAs(LabDirector director, String role) {
    if (!director.process().alive()) {
      throw new LabException("the daemon has ended: " + director.process().log());
    }
    LenientJson status = director.send(STATUS_WITHOUT_SERVICES);
    return hasPeerInSync(status)
        && status.get("vrrp").items().stream()
            .allMatch(instance -> instance.get("state").text().equals(role));
  }
}
