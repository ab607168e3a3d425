package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Json;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabProcess;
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

/** The daemons of both directors, and what can happen to them. */
final class Pair {
  static final Duration FREEZE = Duration.ofSeconds(2);

  /** Answers cost the daemons time, which the measurement would see. */
  private static final Duration BETWEEN_QUESTIONS = Duration.ofMillis(500);

  private static final String STATUS_WITHOUT_SERVICES = "{\"verb\":\"status\",\"name\":\"\"}";

  /** What {@code sluice drain director --dry-run} sends. */
  private static final String TRY_DRAIN = "{\"verb\":\"director\",\"director\":{\"dry_run\":true}}";

  /** Writes sluice's file for a key, and for the weight that a reload changes. */
  interface Configuration {
    String text(Path key, int weight);
  }

  final Director master;
  final Director backup;
  private final Network network;
  private final Path folder;

  /** Null: the directors run keepalived with HAProxy. */
  private final @Nullable Configuration sluice;

  private final Map<Director, LabProcess> proxies = new HashMap<>();
  private int weight = 1;

  private Pair(Network network, Director master, Director backup, @Nullable Configuration sluice) {
    this.network = network;
    this.master = master;
    this.backup = backup;
    this.sluice = sluice;
    folder = network.lab.folder("pair");
  }

  /** Two directors with sluice, not started yet. */
  static Pair ofSluice(Network network, Path launcher, Configuration configuration) {
    Host first = network.directors.getFirst();
    first.exec(launcher.toString(), "sync-key", key(network).toString());
    String text = configuration.text(key(network), 1);
    return new Pair(
        network,
        Director.sluice(first, launcher, text),
        Director.sluice(network.directors.getLast(), launcher, text),
        configuration);
  }

  /** Two directors with keepalived and HAProxy, not started yet. */
  static Pair ofHaproxy(Network network) {
    List<Host> hosts = network.directors;
    return new Pair(
        network,
        Director.keepalived(hosts.getFirst(), Configurations.keepalived(network.families, 150)),
        Director.keepalived(hosts.getLast(), Configurations.keepalived(network.families, 140)),
        null);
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

  /** Lets it happen, and waits until the VIPs are where it leaves them. */
  void cause(Event event) {
    switch (event) {
      case POWER -> cutPower(master);
      case CABLE -> network.pullCables(master.host());
      case STOP -> master.process().terminate(Lab.PATIENCE);
      case KILL -> master.process().kill();
      case FREEZE -> {
        master.process().signal("STOP");
        Run.pass(FREEZE);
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
    } else if (event != Event.BACKUP) {
      network.lab.await("lb2 to take over", () -> holdsAll(backup));
    }
  }

  /** Takes an event back, and waits until the pair is ready for the next one. */
  void undo(Event event) {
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
              .formatted(family.word(), back);
      Json answer = master.send(command);
      // After the previous move the whole table is copied, and the peer's report waits behind it.
      if (answer.text().contains("did not report the health of its services in time")) {
        network.lab.await(
            "both directors to be in sync", () -> isInSync(master) && isInSync(backup));
        answer = master.send(command);
      }
      expect(master, command, answer, "done");
    }
  }

  private static boolean isInSync(Director director) {
    Run.pass(BETWEEN_QUESTIONS);
    return hasPeerInSync(director.send(STATUS_WITHOUT_SERVICES));
  }

  private static boolean hasPeerInSync(Json status) {
    return status.get("peers").items().stream()
        .anyMatch(peer -> peer.get("taking").get("state").text().equals("in_step"));
  }

  /** Sends a command to the control socket, which spares the start of a JVM during the traffic. */
  private static void request(Director director, String request, String expectedResult) {
    expect(director, request, director.send(request), expectedResult);
  }

  private static void expect(
      Director director, String request, Json answer, String expectedResult) {
    if (!answer.get("result").text().equals(expectedResult)) {
      throw new LabException("%s answered %s with %s".formatted(director, request, answer.text()));
    }
  }

  /** Raises a server's weight on both directors. */
  void reload() {
    String text = Objects.requireNonNull(sluice).text(key(network), ++weight);
    for (Director director : List.of(backup, master)) {
      director.configure(text);
      request(director, "{\"verb\":\"reload\"}", "in_force");
    }
  }

  static void command(Director director, String... words) {
    String _ = director.verb(words).orThrow();
  }

  private void replaceMaster() {
    master.process().kill();
    master.start();
  }

  /** Nobody hears the stop, which removes the addresses and the plane as a power cut would. */
  private void cutPower(Director director) {
    network.isolate(director.host());
    LabProcess proxy = proxies.remove(director);
    if (proxy != null) {
      proxy.kill();
    }
    director.process().terminate(Lab.PATIENCE);
  }

  private void restorePower(Director director) {
    network.readmit(director.host());
    boot(director);
  }

  private void boot(Director director) {
    if (sluice == null) {
      Host host = director.host();
      int number = 11 + network.directors.indexOf(host);
      Path file = folder.resolve(host.name() + ".cfg");
      try {
        Files.writeString(file, Configurations.haproxy(network.families, number));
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

  /** Asks for the gateways, as a director that is also a server keeps the VIP on its loopback. */
  boolean holdsAll(Director director) {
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
          Run.pass(BETWEEN_QUESTIONS);
          return isReady();
        });
  }

  /** The cheapest questions come first. A killed daemon leaves its addresses behind. */
  boolean isReady() {
    if (!hasOnlyFirstMaster()) {
      return false;
    }
    return sluice == null
        || (isInSyncAs(master, "MASTER")
            && isInSyncAs(backup, "BACKUP")
            && master.send(TRY_DRAIN).get("result").text().equals("possible"));
  }

  private static boolean isInSyncAs(Director director, String role) {
    if (!director.process().alive()) {
      throw new LabException("the daemon has ended: " + director.process().log());
    }
    Json status = director.send(STATUS_WITHOUT_SERVICES);
    return hasPeerInSync(status)
        && status.get("vrrp").items().stream()
            .allMatch(instance -> instance.get("state").text().equals(role));
  }
}
