package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.VrrpRouter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Publishes the {@link VrrpStatus} to the {@link VrrpListener} when it has changed, and notifies
 * the listener when an instance meets another live master.
 *
 * <p>The publisher caches one status row per instance, and rebuilds only the rows of the instances
 * that the router marks as changed. {@link VrrpEventDispatcher} owns it, and it runs on the VRRP
 * thread.
 */
final class StatusPublisher {
  private final Map<String, ? extends ManagedInstance> instances;
  private final VrrpRouter router;
  private final VrrpListener listener;
  private final List<VrrpStatus.Instance> rows = new ArrayList<>();
  private final Map<String, Integer> rowIndexByName = new HashMap<>();
  private final List<String> changedNames = new ArrayList<>();
  private VrrpStatus published = VrrpStatus.NONE;
  private long reportedDualMasterCount;
  private long revision;
  private Map<String, VrrpStatus.Unrepaired> unrepaired = Map.of();
  private boolean revisionPending;
  private boolean rowsChanged;
  private boolean reconfiguring;

  StatusPublisher(
      Map<String, ? extends ManagedInstance> instances, VrrpRouter router, VrrpListener listener) {
    this.instances = instances;
    this.router = router;
    this.listener = listener;
  }

  /**
   * Notifies the listener if the router has counted a new dual master, that is, a takeover from or
   * a conflict with another live master. Must be called before the router's effects are carried
   * out, because they attract the other master's clients.
   */
  void reportDualMaster() {
    if (router.dualMasterCount() != reportedDualMasterCount) {
      reportedDualMasterCount = router.dualMasterCount();
      listener.onDualMaster(reportedDualMasterCount);
    }
  }

  /**
   * Sets the revision, and forces the next {@link #publish} to send a status. The daemon numbers
   * its requests to VRRP, and recognizes by this number in a status that a request has taken
   * effect.
   */
  void revision(long next) {
    revision = next;
    revisionPending = true;
  }

  void unrepaired(Map<String, VrrpStatus.Unrepaired> next) {
    unrepaired = next;
  }

  /**
   * Runs a change to the set of instances without publishing any intermediate state, and then
   * rebuilds all rows.
   */
  void reconfigure(Runnable change) {
    reconfiguring = true;
    try {
      change.run();
    } finally {
      reconfiguring = false;
      rebuild();
    }
  }

  private void rebuild() {
    List<VrrpStatus.Instance> before = List.copyOf(rows);
    Map<String, Integer> oldIndexByName = new HashMap<>(rowIndexByName);
    rows.clear();
    rowIndexByName.clear();
    for (ManagedInstance instance : instances.values()) {
      VrrpStatus.Instance row = buildRow(instance);
      Integer oldIndex = oldIndexByName.get(row.name());
      rowIndexByName.put(row.name(), rows.size());
      rows.add(oldIndex != null && before.get(oldIndex).equals(row) ? before.get(oldIndex) : row);
    }
    rowsChanged |= !rows.equals(before);
  }

  /** Rebuilds an instance's row, and stores it if it has changed. */
  void refresh(String name) {
    ManagedInstance instance = instances.get(name);
    Integer index = rowIndexByName.get(name);
    if (instance != null && index != null) {
      VrrpStatus.Instance row = buildRow(instance);
      if (!row.equals(rows.get(index))) {
        rows.set(index, row);
        rowsChanged = true;
      }
    }
  }

  private VrrpStatus.Instance buildRow(ManagedInstance instance) {
    return instance.facts().status(router, instance.standbyRequestedAt(), instance.onlyCopies);
  }

  /** Sends the status if it differs from the last one sent, or if a revision was set since then. */
  void publish() {
    if (reconfiguring) {
      return;
    }
    router.takeChanged(changedNames);
    for (int i = 0; i < changedNames.size(); i++) {
      refresh(changedNames.get(i));
    }
    changedNames.clear();
    if (rowsChanged
        || revisionPending
        || !unrepaired.equals(published.unrepaired())
        || router.dualMasterCount() != published.dualMasterCount()) {
      published =
          new VrrpStatus(
              rowsChanged ? rows : published.instances(),
              router.dualMasterCount(),
              revision,
              unrepaired);
      rowsChanged = false;
      revisionPending = false;
      listener.onStatusChanged(published);
    }
  }
}
