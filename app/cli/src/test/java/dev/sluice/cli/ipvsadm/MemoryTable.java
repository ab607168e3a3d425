package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.director.manual.IpvsadmServiceTable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The daemon's rules without the daemon. */
final class MemoryTable implements IpvsAccess {
  private IpvsadmServiceTable rules = IpvsadmServiceTable.empty();
  private final Map<IpvsDaemon.Role, IpvsDaemon> daemons = new EnumMap<>(IpvsDaemon.Role.class);
  private IpvsChange.Timeouts timeouts = IpvsChange.Timeouts.DEFAULT;

  @Override
  public IpvsTable services() {
    var services = new ArrayList<IpvsTable.Service>();
    for (IpvsRules.Rule rule : rules.rules()) {
      var servers = new ArrayList<IpvsTable.Server>();
      rule.servers()
          .forEach(s -> servers.add(new IpvsTable.Server(s, 0, 0, 0, IpvsTable.Statistics.ZERO)));
      services.add(new IpvsTable.Service(rule.service(), true, IpvsTable.Statistics.ZERO, servers));
    }
    return new IpvsTable(
        4096,
        timeouts,
        services,
        List.of(),
        daemons.values().stream().map(d -> new IpvsTable.Daemon(d, "", 0, 0, Map.of())).toList());
  }

  @Override
  public IpvsTable connections() {
    return services();
  }

  /** By eth0 alone, and not with servers of the other family. */
  private IpvsOutcome start(IpvsDaemon wanted) {
    if (daemons.containsKey(wanted.role())) {
      return IpvsOutcome.of(IpvsOutcome.Result.EXISTS);
    }
    boolean mixed =
        rules.rules().stream()
            .filter(r -> !r.service().key().address().isEmpty())
            .anyMatch(r ->
                r.servers().stream()
                    .anyMatch(s ->
                        s.address().contains(":") != r.service().key().address().contains(":")));
    if (mixed || !wanted.interfaceName().equals("eth0")) {
      return IpvsOutcome.of(IpvsOutcome.Result.INVALID);
    }
    int longest = wanted.group().contains(":") ? 1452 : 1472;
    daemons.put(
        wanted.role(),
        new IpvsDaemon(
            wanted.role(),
            wanted.interfaceName(),
            wanted.syncId(),
            wanted.maxLength() == 0 ? longest : wanted.maxLength(),
            wanted.group(),
            wanted.port(),
            wanted.ttl()));
    return IpvsOutcome.DONE;
  }

  private IpvsOutcome stop(IpvsDaemon.Role role) {
    return daemons.remove(role) == null
        ? IpvsOutcome.of(IpvsOutcome.Result.NO_SERVICE)
        : IpvsOutcome.DONE;
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    var outcomes = new ArrayList<IpvsOutcome>();
    for (IpvsChange change : changes) {
      IpvsDaemon daemon = change.daemon();
      if (daemon != null) {
        outcomes.add(
            change.operation() == IpvsChange.Operation.START_DAEMON
                ? start(daemon)
                : stop(daemon.role()));
        continue;
      }
      IpvsadmServiceTable.ChangeResult step = rules.apply(change, _ -> false);
      rules = step.table();
      outcomes.add(step.outcome());
      IpvsChange.Timeouts next = change.timeouts();
      timeouts = next == null ? timeouts : next.withFallback(timeouts);
    }
    return outcomes;
  }
}
