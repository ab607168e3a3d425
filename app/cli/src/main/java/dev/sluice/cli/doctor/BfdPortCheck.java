package dev.sluice.cli.doctor;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Whether another program has the UDP ports that the BFD sessions of a configuration need. */
public final class BfdPortCheck {
  private static final int SINGLE_HOP = 3784;
  private static final int MULTIHOP = 4784;

  private BfdPortCheck() {}

  /**
   * For {@code sluice check}: what stands in the way of the sessions on this machine, which need
   * not be the one that will serve. A daemon of sluice does not: it may run by this very file.
   *
   * @param daemon as {@link #examine}
   * @param holder as {@link #examine}
   */
  public static List<Diagnostic> complaints(
      Configuration configuration, long daemon, IntFunction<Optional<String>> holder) {
    IntFunction<Optional<String>> stranger =
        port -> holder.apply(port).filter(who -> !who.startsWith(OtherDaemon.SLUICE));
    return examine(configuration, daemon, stranger).stream()
        .filter(finding -> finding.level() == Finding.Level.FAIL)
        .map(finding ->
            new Diagnostic(
                Diagnostic.Severity.INFO,
                "bfd-port",
                /* position= */ null,
                /* sourceLine= */ null,
                "on this machine " + finding.fact(),
                "VRRP and checks continue without BFD",
                finding.remedy(),
                /* counted= */ false,
                List.of()))
        .toList();
  }

  /**
   * A finding for each port.
   *
   * @param daemon the process that may have them; 0: none runs
   * @param holder tells who has a port: "bfdd (process 123)"
   */
  public static List<Finding> examine(
      @Nullable Configuration configuration, long daemon, IntFunction<Optional<String>> holder) {
    var ports = new TreeSet<Integer>();
    if (configuration != null) {
      for (BfdInstance session : configuration.trackers().bfdInstances()) {
        ports.add(session.transport().multihop() ? MULTIHOP : SINGLE_HOP);
      }
      if (configuration.vrrpInstances().stream().anyMatch(i -> i.timing().fastFailover())) {
        ports.add(SINGLE_HOP);
      }
    }
    List<Finding> findings = new ArrayList<>();
    for (int port : ports) {
      String other =
          holder.apply(port).filter(who -> !who.endsWith("(process " + daemon + ")")).orElse(null);
      findings.add(
          other == null
              ? Finding.ok("bfd", "no other program uses UDP port " + port)
              : Finding.fail(
                  "bfd",
                  other + " has UDP port " + port + ": no BFD session of sluice can run",
                  "disable and stop that program, or take bfd_instance and fast_failover out of the"
                      + " configuration"));
    }
    return findings;
  }
}
