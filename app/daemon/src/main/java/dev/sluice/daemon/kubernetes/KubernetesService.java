package dev.sluice.daemon.kubernetes;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.TaskCoalescer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.discovery.kubernetes.AddressConflictProbe;
import dev.sluice.discovery.kubernetes.HostNetworkPoller;
import dev.sluice.discovery.kubernetes.KubernetesAddressPolicy;
import dev.sluice.discovery.kubernetes.KubernetesPlan;
import dev.sluice.discovery.kubernetes.KubernetesSnapshot;
import dev.sluice.discovery.kubernetes.KubernetesSnapshotCodec;
import dev.sluice.discovery.kubernetes.KubernetesWatcher;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.report.status.KubernetesReports;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Watches the Kubernetes cluster that the configuration names, and turns its Services into virtual
 * servers for the director.
 *
 * <p>A {@link KubernetesWatcher} follows the API server on background threads. Whenever the cluster
 * or the host's network changes, this class computes a new {@link KubernetesPlan}, updates the
 * firewall ({@link ServicePortFirewall}), and runs a callback if the director's {@link #input} has
 * changed. The last good state of the cluster is stored on disk, because the next daemon may start
 * while the API server is unreachable.
 *
 * <p>All methods run on the core thread, except {@link #reports}.
 */
public final class KubernetesService {
  /** How long {@link #stop} waits for the last state to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 300;

  private final TaskCoalescer updateTask;
  private final StateFile store;
  private final ServicePortFirewall firewall;

  /**
   * The settings from the configuration, without what is derived from the host's network. Null if
   * there is no {@code kubernetes} block.
   */
  private @Nullable KubernetesAddressPolicy configuredScope;

  private final HostNetworkPoller host;
  private List<String> losses = List.of();

  private volatile @Nullable KubernetesWatcher source;
  private volatile @Nullable KubernetesPlan plan;
  private volatile DirectorInput.Kubernetes input = DirectorInput.Kubernetes.NONE;
  private long roomBytes;
  private boolean needsStoring;
  private boolean allocates;
  private boolean knowsGateways;

  /**
   * Creates the service. Nothing is read until {@link #configure} is called.
   *
   * @param onChanged runs on the core thread when {@link #input} has changed and must be passed to
   *     the director
   */
  public KubernetesService(RuntimeDir runtime, Executor core, Runnable onChanged) {
    this.firewall = new ServicePortFirewall(runtime.kubernetesTable());

    this.store =
        StateFile.persistent(
            runtime.state().resolve("kubernetes"),
            "Kubernetes Services",
            "rw-------",
            StateFileChecksum.FIRST_LINE,
            StateFile.thread("storing the Kubernetes Services"));
    this.updateTask =
        new TaskCoalescer(
            core,
            () -> {
              if (source != null && update()) {
                onChanged.run();
              }
            });
    this.host = new HostNetworkPoller(updateTask::requestRun);
  }

  /**
   * Starts, updates or stops watching the cluster of this configuration. An existing connection is
   * kept if the kubeconfig is the same.
   */
  public void configure(Configuration configuration, ServicePlan services) {
    KubernetesAddressPolicy scope = KubernetesAddressPolicy.of(configuration, services.addresses());
    if (scope != null) {
      host.reload();
    }
    losses = lossesUnder(configuration, services);
    configuredScope = scope;
    roomBytes = scope == null ? 0 : HeapLimit.OF_PROCESS.serviceBytes() - services.heapBytes();
    KubernetesWatcher running = source;
    if (scope == null) {
      // The stored state stays on disk, because the block may be missing by mistake.
      stop();
      return;
    }

    if (running == null
        || plan == null
        || !plan.scope().settings().kubeconfig().equals(scope.settings().kubeconfig())) {
      KubernetesSnapshot last =
          running == null
              ? store.load(KubernetesSnapshotCodec::read).orElse(null)
              : running.cluster();
      if (running != null) {
        running.close();
      }
      source =
          KubernetesWatcher.start(
              scope,
              last,
              KubernetesWatcher.Connector.PLUGIN,
              addresses -> AddressConflictProbe.byKernel(addresses, host.gateways()),
              updateTask::requestRun);
    }
    boolean _ = update();
  }

  /**
   * Returns messages about the Services that would lose their address under another configuration.
   */
  public List<String> lossesUnder(Configuration configuration, ServicePlan services) {
    KubernetesPlan last = plan;
    if (last == null) {
      return List.of();
    }
    KubernetesAddressPolicy next = KubernetesAddressPolicy.of(configuration, services.addresses());
    return last.lossesUnder(
        next == null ? null : next.withHostNetwork(host.preview(next.settings())),
        host.interfacesUp());
  }

  /** Returns messages about the Services whose address another configuration does not allow. */
  public List<String> addressLossesUnder(Configuration configuration, ServicePlan services) {
    KubernetesPlan last = plan;
    KubernetesAddressPolicy next = KubernetesAddressPolicy.of(configuration, services.addresses());
    return last == null || next == null
        ? List.of()
        : last.addressLossesUnder(next.withHostNetwork(host.preview(next.settings())));
  }

  /**
   * Returns messages about the Services that lost their address through the last applied
   * configuration.
   */
  public List<String> losses() {
    return losses;
  }

  /** Recomputes the plan, and returns whether the director's input has changed. */
  private boolean update() {
    KubernetesWatcher currentSource = Objects.requireNonNull(source);

    knowsGateways = host.isComplete();
    KubernetesAddressPolicy configured = Objects.requireNonNull(configuredScope);
    KubernetesAddressPolicy scope = configured.withHostNetwork(host.network(configured.settings()));
    currentSource.configure(scope);
    // Whether the cluster's state comes from the API server, and not from the stored file.
    boolean listed = currentSource.hasListed();
    KubernetesSnapshot cluster = currentSource.cluster();
    KubernetesPlan next =
        new KubernetesPlan(
            scope,
            cluster == null ? KubernetesSnapshot.EMPTY : cluster,
            currentSource.inUseElsewhere(),
            roomBytes,
            plan);
    plan = next;
    needsStoring |= listed;
    allocates(allocates);
    DirectorInput.Kubernetes before = input;
    Origin origin =
        cluster == null
            ? Origin.NOWHERE
            : !listed
                ? Origin.DISK
                : currentSource.state().connected() ? Origin.API_SERVER : Origin.MEMORY;
    Set<String> down = new TreeSet<>(next.devices().values());
    down.removeAll(host.interfacesUp());
    input =
        new DirectorInput.Kubernetes(next.services(), origin, next.devices(), down, next.owners());
    firewall.setAddresses(
        input.services().stream().map(VirtualServer::address).collect(Collectors.toSet()));
    return !input.equals(before);
  }

  /**
   * Sets whether this director is the one that allocates addresses to Services. Allocation waits
   * until the host's gateways have been read, because a Service must not get a gateway's address.
   */
  public void allocates(boolean enabled) {
    allocates = enabled;
    if (source != null) {
      source.allocates(enabled && knowsGateways);
    }
  }

  /** Returns the cluster's services as an input for the director. */
  public DirectorInput.Kubernetes input() {
    return input;
  }

  /**
   * Adds the cluster's services to those of another configuration, if that configuration also has a
   * {@code kubernetes} block. This previews the configuration.
   */
  public ServicePlan withClusterServices(Configuration configuration, ServicePlan configured) {
    if (configuration.kubernetes() == null) {
      return configured;
    }
    var pools = new LinkedHashMap<>(configured.pools());
    input.services().forEach(service -> pools.putIfAbsent(service.key(), service));
    return configured.withPools(pools);
  }

  /**
   * Stores the cluster's state if needed, and maintains the firewall and the view of the host's
   * network. Called once a second.
   */
  public void tick() {
    if (source != null) {

      if (store.isWritten()) {
        storeIfNeeded();
      }
      store.tick();
      firewall.tick();
      host.tick(Objects.requireNonNull(configuredScope).settings());
    }
  }

  private void storeIfNeeded() {
    if (needsStoring && plan != null) {
      needsStoring = false;
      KubernetesSnapshot cluster = plan.cluster();
      store.saveResultOf(() -> KubernetesSnapshotCodec.write(cluster));
    }
  }

  /**
   * Returns the cluster's state for reports, or null if no cluster is configured. Any thread may
   * call this method.
   */
  public @Nullable KubernetesReports reports() {
    KubernetesWatcher currentSource = source;
    KubernetesPlan last = plan;
    return currentSource == null || last == null
        ? null
        : new KubernetesReports(
            last,
            input.origin(),
            currentSource.state(),
            currentSource.allocates(),
            currentSource.writeFault(),
            firewall.fault(),
            store.warnings());
  }

  /**
   * Disconnects from the API server and removes the firewall table. The last state stays on disk.
   */
  public void stop() {
    if (source != null) {
      source.close();
      storeIfNeeded();
      store.await(STORE_TIMEOUT_MILLIS);
    }

    if (source != null || Files.exists(store.path())) {
      firewall.remove();
    }

    source = null;
    plan = null;
    input = DirectorInput.Kubernetes.NONE;
  }
}
