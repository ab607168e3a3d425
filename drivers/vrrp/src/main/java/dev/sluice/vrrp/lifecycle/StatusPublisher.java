package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.VrrpRouter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends the listener {@link VrrpStatus} and contests. Only the rows of instances that changed are
 * rebuilt. Used by one thread.
 */
final class StatusPublisher {
  private final Map<String, ? extends ManagedInstance> instances;
  private final VrrpRouter router;
  private final VrrpListener listener;
  private final List<VrrpStatus.Instance> rows = new ArrayList<>();
  private final Map<String, Integer> rowOf = new HashMap<>();
  private final List<String> changed = new ArrayList<>();
  private VrrpStatus published = VrrpStatus.NONE;
  private long contestsReported;
  private long revision;
  private boolean revised;
  private boolean rowsChanged;
  private boolean reconfiguring;

  StatusPublisher(
      Map<String, ? extends ManagedInstance> instances, VrrpRouter router, VrrpListener listener) {
    this.instances = instances;
    this.router = router;
    this.listener = listener;
  }

  /** To be called before the router's effects are carried out. */
  void reportContests() {
    if (router.contests() != contestsReported) {
      contestsReported = router.contests();
      listener.contested(contestsReported);
    }
  }

  void revision(long next) {
    revision = next;
    revised = true;
  }

  /** Runs a change of the set of instances, of which no intermediate state is published. */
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
    Map<String, Integer> rowBefore = new HashMap<>(rowOf);
    rows.clear();
    rowOf.clear();
    for (ManagedInstance instance : instances.values()) {
      VrrpStatus.Instance row = row(instance);
      Integer old = rowBefore.get(row.name());
      rowOf.put(row.name(), rows.size());
      rows.add(old != null && before.get(old).equals(row) ? before.get(old) : row);
    }
    rowsChanged |= !rows.equals(before);
  }

  /** Rebuilds an instance's row if it differs. */
  void refresh(String name) {
    ManagedInstance instance = instances.get(name);
    Integer index = rowOf.get(name);
    if (instance != null && index != null) {
      VrrpStatus.Instance row = row(instance);
      if (!row.equals(rows.get(index))) {
        rows.set(index, row);
        rowsChanged = true;
      }
    }
  }

  private VrrpStatus.Instance row(ManagedInstance instance) {
    return instance.facts().status(router, instance.toldToLeave());
  }

  /** Sends the status if it differs from the last one, or a revision asks for it. */
  void publish() {
    if (reconfiguring) {
      return;
    }
    router.takeChanged(changed);
    for (int i = 0; i < changed.size(); i++) {
      refresh(changed.get(i));
    }
    changed.clear();
    if (rowsChanged || revised || router.contests() != published.contests()) {
      published =
          new VrrpStatus(rowsChanged ? rows : published.instances(), router.contests(), revision);
      rowsChanged = false;
      revised = false;
      listener.changed(published);
    }
  }
}
