package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.director.manual.IpvsadmServiceTable;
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
import org.jspecify.annotations.Nullable;

/**
 * Turns {@code ipvsadm -e} for a server of the configuration into a runtime override of its weight.
 * Must not be used on the core thread.
 *
 * @param override makes an override, and waits for the result
 */
public record ConfiguredWeightEditor(
    DirectorView view, CoreExecutor core, Function<ServiceChange, ServiceChangesAnswer> override) {

  /** Applies the changes that are such edits, passes the others on, and returns all outcomes. */
  public List<IpvsOutcome> apply(
      List<IpvsChange> changes, Function<List<IpvsChange>, List<IpvsOutcome>> others) {
    List<Optional<Supplier<IpvsOutcome>>> edits = new ArrayList<>();
    List<IpvsChange> rest = new ArrayList<>();
    for (IpvsChange change : changes) {
      IpvsKey key = change.key();
      IpvsServer server = change.server();
      edits.add(
          change.operation() == IpvsChange.Operation.EDIT_SERVER && key != null && server != null
              ? core.call(() -> Optional.ofNullable(plan(key, server)))
              : Optional.empty());
      if (edits.getLast().isEmpty()) {
        rest.add(change);
      }
    }
    Iterator<IpvsOutcome> passedOn =
        (rest.isEmpty() && !changes.isEmpty() ? List.<IpvsOutcome>of() : others.apply(rest))
            .iterator();
    return edits.stream().map(edit -> edit.orElse(passedOn::next).get()).toList();
  }

  /** Returns what to do off the core thread, or null if the service is not configured. */
  private @Nullable Supplier<IpvsOutcome> plan(IpvsKey key, IpvsServer asked) {
    VirtualServer.Key service = IpvsadmRecordConverter.key(key);
    ServicePool pool = view.poolOf(service);
    if (pool == null) {
      return null;
    }
    ServiceTable.Real wanted = IpvsadmRecordConverter.real(asked);
    ServiceTable.Real real =
        pool.configuredServers().stream()
            .filter(r -> view.serverForMember(pool.key(), service, r.key()).equals(wanted.key()))
            .findFirst()
            .orElse(null);
    if (real == null) {
      return () -> IpvsOutcome.of(IpvsOutcome.Result.NO_SERVER);
    }
    if (!changesOnlyWeight(IpvsadmRecordConverter.server(real), asked)) {
      return () ->
          IpvsadmServiceTable.refusalOfConfigured(
              key,
              "ipvsadm changes only a weight there, and -g is its default; repeat the server's method, or run 'sluice edit'");
    }
    String name = Addresses.endpoint(real.key().address(), real.key().port());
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
