package dev.sluice.daemon.kubernetes;

import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.loop.Coalescer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Input.Kubernetes.Origin;
import dev.sluice.discovery.kubernetes.Cluster;
import dev.sluice.discovery.kubernetes.ClusterPlan;
import dev.sluice.discovery.kubernetes.ClusterSource;
import dev.sluice.discovery.kubernetes.Scope;
import dev.sluice.discovery.kubernetes.StoredCluster;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import dev.sluice.report.status.KubernetesReports;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Follows the cluster that the configuration names, and keeps its last good state for the next
 * daemon, which may start while the API server is gone. On the core thread.
 */
public final class KubernetesService {
  /** The time that a stop leaves the disk for the last state. */
  private static final long STORE_MILLIS = 300;

  private final Coalescer news;
  private final StateFile store;

  private volatile @Nullable ClusterSource source;
  private volatile @Nullable ClusterPlan plan;
  private volatile Input.Kubernetes input = Input.Kubernetes.NONE;
  private boolean storeDue;
  private boolean allocates;

  /**
   * Nothing is read until {@link #configure}.
   *
   * @param state the directory of what outlives a reboot
   * @param changed runs on the core thread when the director is to get another {@link #input}
   */
  public KubernetesService(Path state, Executor core, Runnable changed) {

    this.store =
        StateFile.persistent(
            state.resolve("kubernetes"),
            "Kubernetes Services",
            "rw-------",
            Checksum.FIRST_LINE,
            StateFile.thread());
    this.news =
        new Coalescer(
            core,
            () -> {
              ClusterPlan last = plan;
              if (last != null && update(last.scope())) {
                changed.run();
              }
            });
  }

  /** Follows the cluster of this file; a connection with the same kubeconfig is not disturbed. */
  public void configure(Configuration file, ServicePlan written) {
    Scope scope = file.kubernetes() == null ? null : Scope.of(file, written.addresses());
    ClusterSource running = source;
    if (scope == null) {
      // The stored state stays: the block may be missing by mistake.
      stop();
      return;
    }
    if (running != null
        && plan != null
        && plan.scope().settings().kubeconfig().equals(scope.settings().kubeconfig())) {
      running.configure(scope);
    } else {
      Cluster last =
          running == null ? store.load(StoredCluster::read).orElse(null) : running.cluster();
      if (running != null) {
        running.close();
      }
      source = ClusterSource.start(scope, last, ClusterSource.Connector.PLUGIN, news::soon);
    }
    boolean _ = update(scope);
  }

  /** Plans again; says whether the director's input has changed. */
  private boolean update(Scope scope) {
    ClusterSource from = Objects.requireNonNull(source);
    boolean listed = from.hasListed();
    Cluster cluster = from.cluster();
    ClusterPlan next = new ClusterPlan(scope, cluster == null ? Cluster.EMPTY : cluster, plan);
    plan = next;
    storeDue |= listed;
    from.allocates(allocates);
    Input.Kubernetes before = input;
    Origin origin =
        cluster == null
            ? Origin.NOWHERE
            : !listed ? Origin.DISK : from.state().connected() ? Origin.API_SERVER : Origin.MEMORY;
    input = new Input.Kubernetes(next.services(), origin);
    return !input.equals(before);
  }

  /** Sets whether this is the director that allocates addresses. */
  public void allocates(boolean now) {
    allocates = now;
    if (source != null) {
      source.allocates(now);
    }
  }

  /** The cluster's services, for the director. */
  public Input.Kubernetes input() {
    return input;
  }

  /** The services of another file, with those of the cluster if it has the block, too. */
  public ServicePlan over(Configuration file, ServicePlan written) {
    if (file.kubernetes() == null) {
      return written;
    }
    var pools = new LinkedHashMap<>(written.pools());
    input.services().forEach(service -> pools.putIfAbsent(service.key(), service));
    return written.with(pools);
  }

  /** Once a second. */
  public void tick() {
    if (source != null) {

      if (store.isWritten()) {
        storeIfDue();
      }
      store.tick();
    }
  }

  private void storeIfDue() {
    if (storeDue && plan != null) {
      storeDue = false;
      Cluster cluster = plan.cluster();
      store.keepResultOf(() -> StoredCluster.write(cluster));
    }
  }

  /** The state of the cluster, for reports on any thread; null: the configuration has none. */
  public @Nullable KubernetesReports reports() {
    ClusterSource from = source;
    ClusterPlan last = plan;
    return from == null || last == null
        ? null
        : new KubernetesReports(
            last,
            input.origin(),
            from.state(),
            from.allocates(),
            from.writeFault(),
            store.warnings());
  }

  /** Ends the connection; the last state stays on the disk. */
  public void stop() {
    if (source != null) {
      source.close();
      storeIfDue();
      store.await(STORE_MILLIS);
    }
    source = null;
    plan = null;
    input = Input.Kubernetes.NONE;
  }
}
