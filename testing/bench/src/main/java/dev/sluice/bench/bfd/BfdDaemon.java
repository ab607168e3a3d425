package dev.sluice.bench.bfd;

import dev.sluice.lab.Command;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.LabProcess;
import dev.sluice.scenarios.Frr;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A daemon with BFD that is measured, as its package installs it. */
enum BfdDaemon {
  SLUICE("no packet from"),
  KEEPALIVED("Entering Down state"),
  /** Logs it only when it debugs. */
  FRR("control-expired");

  private final String down;

  BfdDaemon(String down) {
    this.down = down;
  }

  /** The words that it logs when a peer fell silent. */
  String down() {
    return down;
  }

  /** The configuration: so many sessions with the same intervals both ways. */
  record Pace(int millis, int multiplier, int sessions) {}

  /**
   * Starts it.
   *
   * @return its processes
   */
  List<LabProcess> start(Host host, Path launcher, Pace pace) {
    return switch (this) {
      case SLUICE -> List.of(Director.sluice(host, launcher, instances(pace)).start().process());
      case KEEPALIVED -> List.of(Director.keepalived(host, instances(pace)).start().process());
      case FRR -> frr(host, pace);
    };
  }

  /** The file of sluice and keepalived. */
  private static String instances(Pace pace) {
    return BfdPair.pairs(
        pace.sessions(),
        (number, ours, theirs) ->
            """
            bfd_instance s%d {
              neighbor_ip %s
              source_ip %s
              min_rx %d
              min_tx %d
              multiplier %d
            }
            """
                .formatted(number, theirs, ours, pace.millis(), pace.millis(), pace.multiplier()));
  }

  private static List<LabProcess> frr(Host host, Pace pace) {
    String sessions =
        BfdPair.pairs(
            pace.sessions(),
            (_, ours, theirs) ->
                """
                 peer %s local-address %s
                  detect-multiplier %d
                  receive-interval %d
                  transmit-interval %d
                 exit
                """
                    .formatted(theirs, ours, pace.multiplier(), pace.millis(), pace.millis()));
    Frr frr = new Frr(host, "bfd\n" + sessions + "exit\n");
    var _ = frr.start("bfdd", "--bfdctl", frr.folder().resolve("bfdd.sock").toString());
    return frr.processes();
  }

  /** The daemons that are installed; sluice always is. */
  static List<BfdDaemon> installed() {
    return List.of(values()).stream()
        .filter(each ->
            switch (each) {
              case SLUICE -> true;
              case KEEPALIVED -> Command.find("keepalived").isPresent();
              case FRR -> Frr.installed("bfdd");
            })
        .collect(Collectors.toList());
  }

  @Override
  public String toString() {
    return this == FRR ? "FRR" : name().toLowerCase(Locale.ROOT);
  }
}
