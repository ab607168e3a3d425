package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.daemon.ipvs.table.KernelIpvsRuleTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Sends each change from ipvsadm either to the daemon's own rule table or directly to the kernel,
 * when the kernel's IPVS is the data plane.
 *
 * <p>New services go into the daemon's table, as they do with any plane. The kernel directly gets
 * changes to services that other programs have created, services that a plane's table cannot
 * express, and operations on state that only the kernel has, such as counters and sync daemons. A
 * flush goes to both.
 *
 * <p>{@link IpvsadmService} creates a dispatcher for each request, and runs it on the core thread.
 */
final class IpvsadmChangeDispatcher {
  private final KernelIpvsRuleTable kernel;
  private final List<IpvsKey> flushCandidates;
  private final Predicate<IpvsKey> isManaged;
  private final Function<List<IpvsChange>, List<IpvsOutcome>> daemonApplier;

  /**
   * Creates a dispatcher without applying any change.
   *
   * @param flushCandidates the result of {@link #listFlushCandidates}
   * @param isManaged tests whether the daemon has a service, from its configuration or from ipvsadm
   * @param daemonApplier applies changes to the daemon's own table
   */
  IpvsadmChangeDispatcher(
      KernelIpvsRuleTable kernel,
      List<IpvsKey> flushCandidates,
      Predicate<IpvsKey> isManaged,
      Function<List<IpvsChange>, List<IpvsOutcome>> daemonApplier) {
    this.kernel = kernel;
    this.flushCandidates = flushCandidates;
    this.isManaged = isManaged;
    this.daemonApplier = daemonApplier;
  }

  /**
   * Returns the services that a flush among these changes may have to delete, or an empty list if
   * there is no flush. Must not be called on the core thread.
   */
  static List<IpvsKey> listFlushCandidates(List<IpvsChange> changes) {
    if (changes.stream().noneMatch(change -> change.operation() == Operation.FLUSH)) {
      return List.of();
    }
    Stream<IpvsKey> named = changes.stream().flatMap(change -> Stream.ofNullable(change.key()));
    try (KernelIpvsRuleTable kernel = KernelIpvsRuleTable.open()) {
      return Stream.concat(kernel.keys().stream(), named).distinct().toList();
    }
  }

  /**
   * Applies the changes in order. Consecutive changes for the daemon's table are applied as one
   * batch.
   */
  List<IpvsOutcome> apply(List<IpvsChange> changes) {
    var outcomes = new ArrayList<IpvsOutcome>();
    int from = 0;
    for (int i = 0; i < changes.size(); i++) {
      IpvsChange change = changes.get(i);
      boolean flush = change.operation() == Operation.FLUSH;
      if (flush || belongsToKernel(change)) {
        outcomes.addAll(applyToDaemon(changes.subList(from, i)));
        outcomes.add(flush ? flush(change) : kernel.change(List.of(change)).getFirst());
        from = i + 1;
      }
    }
    outcomes.addAll(applyToDaemon(changes.subList(from, changes.size())));
    return outcomes;
  }

  private List<IpvsOutcome> applyToDaemon(List<IpvsChange> changes) {
    return changes.isEmpty() ? List.of() : daemonApplier.apply(changes);
  }

  private boolean belongsToKernel(IpvsChange change) {
    IpvsKey key = change.key();
    return switch (change.operation()) {
      case ZERO, ZERO_ALL, START_DAEMON, STOP_DAEMON, ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          true;
      case FLUSH, SET_TIMEOUTS -> false;
      case ADD_SERVICE, EDIT_SERVICE, DELETE_SERVICE, ADD_SERVER, EDIT_SERVER, DELETE_SERVER ->
          key != null && !isManaged.test(key) && (isUnsupportedByPlanes(change) || kernel.has(key));
    };
  }

  /**
   * Returns whether a change adds a service that a plane's table cannot express: one without a
   * scheduler, or with the scheduler flag {@code flag-3}.
   */
  private static boolean isUnsupportedByPlanes(IpvsChange change) {
    IpvsService service = change.service();
    return change.operation() == Operation.ADD_SERVICE
        && service != null
        && (service.scheduler().equals("none") || (service.flags() & IpvsService.THIRD) != 0);
  }

  /**
   * Deletes all services except the configured ones, from the daemon's table and from the kernel.
   */
  private IpvsOutcome flush(IpvsChange change) {
    var outcomes = new ArrayList<>(daemonApplier.apply(List.of(change)));
    outcomes.addAll(
        kernel.change(
            flushCandidates.stream()
                .filter(key -> !isManaged.test(key) && kernel.has(key))
                .map(key -> IpvsChange.ofKey(Operation.DELETE_SERVICE, key))
                .toList()));
    return outcomes.stream().filter(o -> !o.done()).findFirst().orElse(IpvsOutcome.DONE);
  }
}
