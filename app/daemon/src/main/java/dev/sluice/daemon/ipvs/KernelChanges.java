package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.daemon.ipvs.table.KernelRules;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * ipvsadm's changes where the kernel's IPVS forwards. The daemon keeps new services, as with any
 * plane. What others have put into the kernel, and what only the kernel knows, is changed there.
 */
final class KernelChanges {
  private final KernelRules kernel;
  private final List<IpvsKey> listed;
  private final Predicate<IpvsKey> ours;
  private final Function<List<IpvsChange>, List<IpvsOutcome>> daemon;

  /**
   * Makes none yet.
   *
   * @param listed the result of {@link #list}
   * @param ours whether the daemon has a service, from its configuration or by hand
   * @param daemon makes changes of the daemon's own table
   */
  KernelChanges(
      KernelRules kernel,
      List<IpvsKey> listed,
      Predicate<IpvsKey> ours,
      Function<List<IpvsChange>, List<IpvsOutcome>> daemon) {
    this.kernel = kernel;
    this.listed = listed;
    this.ours = ours;
    this.daemon = daemon;
  }

  /** The services that a flush among these changes may find. Not on the core thread. */
  static List<IpvsKey> list(List<IpvsChange> changes) {
    if (changes.stream().noneMatch(change -> change.operation() == Operation.FLUSH)) {
      return List.of();
    }
    Stream<IpvsKey> named = changes.stream().flatMap(change -> Stream.ofNullable(change.key()));
    try (KernelRules kernel = KernelRules.open()) {
      return Stream.concat(kernel.keys().stream(), named).distinct().toList();
    }
  }

  /** Makes changes in this order; those for the daemon that follow each other go together. */
  List<IpvsOutcome> make(List<IpvsChange> changes) {
    var outcomes = new ArrayList<IpvsOutcome>();
    int from = 0;
    for (int i = 0; i < changes.size(); i++) {
      IpvsChange change = changes.get(i);
      boolean flush = change.operation() == Operation.FLUSH;
      if (flush || isTheKernels(change)) {
        outcomes.addAll(ofDaemon(changes.subList(from, i)));
        outcomes.add(flush ? flush(change) : kernel.change(List.of(change)).getFirst());
        from = i + 1;
      }
    }
    outcomes.addAll(ofDaemon(changes.subList(from, changes.size())));
    return outcomes;
  }

  private List<IpvsOutcome> ofDaemon(List<IpvsChange> changes) {
    return changes.isEmpty() ? List.of() : daemon.apply(changes);
  }

  private boolean isTheKernels(IpvsChange change) {
    IpvsKey key = change.key();
    return switch (change.operation()) {
      case ZERO, ZERO_ALL, START_DAEMON, STOP_DAEMON, ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          true;
      case FLUSH, SET_TIMEOUTS -> false;
      case ADD_SERVICE, EDIT_SERVICE, DELETE_SERVICE, ADD_SERVER, EDIT_SERVER, DELETE_SERVER ->
          key != null && !ours.test(key) && (isBeyondPlanes(change) || kernel.has(key));
    };
  }

  /** A plane's table has no service without a scheduler, and no third flag. */
  private static boolean isBeyondPlanes(IpvsChange change) {
    IpvsService service = change.service();
    return change.operation() == Operation.ADD_SERVICE
        && service != null
        && (service.scheduler().equals("none") || (service.flags() & IpvsService.THIRD) != 0);
  }

  /** Everything goes but the configuration's services. */
  private IpvsOutcome flush(IpvsChange change) {
    var outcomes = new ArrayList<>(daemon.apply(List.of(change)));
    outcomes.addAll(
        kernel.change(
            listed.stream()
                .filter(key -> !ours.test(key) && kernel.has(key))
                .map(key -> IpvsChange.ofKey(Operation.DELETE_SERVICE, key))
                .toList()));
    return outcomes.stream().filter(o -> !o.done()).findFirst().orElse(IpvsOutcome.DONE);
  }
}
