package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The daemons of both directors, and what can happen to them. */
final class Pair {
  private static final Duration FREEZE = Duration.ofSeconds(2);

  /** Answers cost the daemons time, which the measurement would see. */
  private static final Duration BETWEEN_QUESTIONS = Duration.ofMillis(500);

  final Director master;
  final Director backup;
  private final Network network;
  private final List<Column> columns;
  private final Path folder;

  /** sluice, or else keepalived with HAProxy. */
  private final boolean sluice;

  private final Map<Director, LabProcess> proxies = new HashMap<>();
  private int weight = 1;

  /** Starts both, and waits until the backup could take over. */
  Pair(Network network, Path launcher, List<Column> columns) {
    this.network = network;
    this.columns = columns;
    folder = network.lab.folder("pair");
    sluice = !columns.contains(Column.HAPROXY);
    Host first = network.directors.getFirst();
    Host second = network.directors.getLast();
    if (sluice) {
      first.exec(launcher.toString(), "sync-key", key().toString());
      master = Director.sluice(first, launcher, configuration());
      backup = Director.sluice(second, launcher, configuration());
    } else {
      master = Director.keepalived(first, Configurations.keepalived(network.families, 150));
      backup = Director.keepalived(second, Configurations.keepalived(network.families, 140));
    }
    boot(master);
    boot(backup);
    awaitReady();
  }

  private Path key() {
    return folder.resolve("sync.key");
  }

  private String configuration() {
    return Configurations.sluice(network.families, columns, key(), weight);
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
      case SWITCHOVER -> instances().forEach(name -> command(master, "switchover", name));
      case RELOAD -> {
        weight++;
        for (Director director : List.of(backup, master)) {
          director.configure(configuration());
          command(director, "reload");
        }
      }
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
      case SWITCHOVER -> instances().forEach(name -> command(master, "switchover", name, "--back"));
      case FREEZE, CRASH, UPGRADE, RELOAD -> {}
    }
    awaitReady();
  }

  private Stream<String> instances() {
    return network.families.stream().map(Family::word);
  }

  private static void command(Director director, String... words) {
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
    if (!sluice) {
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

  private boolean holdsAll(Director director) {
    return network.families.stream().allMatch(family -> director.holds(family.vip()));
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
  private boolean isReady() {
    if (!holdsAll(master) || network.families.stream().anyMatch(f -> backup.holds(f.vip()))) {
      return false;
    }
    return !sluice
        || (master.isInStep()
            && backup.isInStep()
            && network.families.stream().allMatch(f -> master.isMaster(f.word(), f.vip()))
            && master.verb("drain", "director", "--dry-run").status() == 0);
  }
}
