package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.CoreExecutor;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Handles ipvsadm's changes to the services of the configuration. A new weight becomes a runtime
 * override, and the others are refused with the command that makes them. Must not be used on the
 * core thread.
 *
 * @param override makes an override, and waits for the result
 */
public record ConfiguredServiceEditor(
    DirectorView view, CoreExecutor core, Function<ServiceChange, ServiceChangesAnswer> override) {

  /** Handles such changes, passes the others on, and returns all outcomes. */
  public List<IpvsOutcome> apply(
      List<IpvsChange> changes, Function<List<IpvsChange>, List<IpvsOutcome>> others) {
    List<Optional<Supplier<IpvsOutcome>>> edits =
        core.call(() -> changes.stream().map(c -> Optional.ofNullable(plan(c))).toList());
    List<IpvsChange> rest =
        IntStream.range(0, changes.size())
            .filter(i -> edits.get(i).isEmpty())
            .mapToObj(changes::get)
            .toList();
    Iterator<IpvsOutcome> passedOn =
        (rest.isEmpty() && !changes.isEmpty() ? List.<IpvsOutcome>of() : others.apply(rest))
            .iterator();
    return edits.stream().map(edit -> edit.orElse(passedOn::next).get()).toList();
  }

  /** Returns what to do off the core thread, or null to pass the change on. */
  private @Nullable Supplier<IpvsOutcome> plan(IpvsChange change) {
    try {
      IpvsKey key = change.key();
      ServicePool pool = key == null ? null : view.poolOf(IpvsadmRecordConverter.key(key));
      return key == null || pool == null ? null : plan(change, key, pool);
    } catch (IllegalArgumentException _) {
      return null; // The table of manual services explains an invalid change.
    }
  }

  private @Nullable Supplier<IpvsOutcome> plan(IpvsChange change, IpvsKey key, ServicePool pool) {
    String id = pool.key().toString();
    String service = id.contains(" ") ? '"' + id + '"' : id;
    IpvsServer asked = change.server();
    if (asked == null) {
      return change.operation() == Operation.DELETE_SERVICE
          ? refusal(key, "run 'sluice remove service " + service + "'")
          : null;
    }
    VirtualServer.Key member = IpvsadmRecordConverter.key(key);
    ServiceTable.RealKey wanted = IpvsadmRecordConverter.real(asked).key();
    ServiceTable.Real real =
        pool.configuredServers().stream()
            .filter(r -> view.serverForMember(pool.key(), member, r.key()).equals(wanted))
            .findFirst()
            .orElse(null);
    boolean adds = change.operation() == Operation.ADD_SERVER;
    if (real == null) {
      return adds
          ? refusal(
              key,
              "run 'sluice add server %s --service %s --weight %d'"
                  .formatted(name(wanted), service, asked.weight()))
          : () -> IpvsOutcome.of(IpvsOutcome.Result.NO_SERVER);
    }
    if (adds) {
      return () -> IpvsOutcome.of(IpvsOutcome.Result.EXISTS);
    }
    if (change.operation() != Operation.EDIT_SERVER) {
      return refusal(
          key, "run 'sluice remove server %s --service %s'".formatted(name(real.key()), service));
    }
    return changesOnlyWeight(IpvsadmRecordConverter.server(real), asked)
        ? setWeight(pool, name(real.key()), asked)
        : refusal(
            key,
            "ipvsadm changes only a weight there, and without a method it asks for -g; change the method, a threshold or the tunnel with 'sluice edit'");
  }

  private static String name(ServiceTable.RealKey server) {
    return Addresses.endpoint(server.address(), server.port());
  }

  private static Supplier<IpvsOutcome> refusal(IpvsKey key, String remedy) {
    return () -> IpvsOutcome.invalid(key + " belongs to the configuration: " + remedy);
  }

  private Supplier<IpvsOutcome> setWeight(ServicePool pool, String name, IpvsServer asked) {
    List<String> notes = new ArrayList<>();
    if (asked.weight() > 0
        && pool.config().realServers().stream()
            .anyMatch(
                r -> r.admin() != null && Addresses.endpoint(r.address(), r.port()).equals(name))) {
      notes.add(name + " stays drained; 'sluice status' shows the command that ends that");
    }
    if (view.members(pool.key()).size() > 1) {
      notes.add("the weight applies to all addresses of the virtual_server_group");
    }
    if (view.changeScope().shared()) {
      notes.add("the peers do not get this weight: set it there too, or a failover ends it");
    }
    ServiceChange change = ServiceChange.setWeight(pool.key().toString(), name, asked.weight());
    return () -> {
      String refusal = override.apply(change).refused();
      return refusal != null
          ? IpvsOutcome.invalid(refusal)
          : new IpvsOutcome(
              IpvsOutcome.Result.DONE, notes.isEmpty() ? null : String.join("; ", notes));
    };
  }

  /**
   * Scripts leave out the thresholds and the tunnel's options, so their defaults change nothing.
   */
  private static boolean changesOnlyWeight(IpvsServer now, IpvsServer asked) {
    return asked.method() == now.method()
        && (asked.upperThreshold() == 0 || asked.upperThreshold() == now.upperThreshold())
        && (asked.lowerThreshold() == 0 || asked.lowerThreshold() == now.lowerThreshold())
        && (asked.tunnel().equals(IpvsServer.Tunnel.IPIP) || asked.tunnel().equals(now.tunnel()));
  }
}
