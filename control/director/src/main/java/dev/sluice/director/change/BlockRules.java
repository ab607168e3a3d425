package dev.sluice.director.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.track.TrackProgram;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.override.BlockEditor;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChanges;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Which blocks a command may not make, and where those that exist have no effect. */
public final class BlockRules {
  private static final String IPVS =
      "this director forwards with the kernel's IPVS, which cannot block clients";

  private static final String NO_SERVICE =
      "a block applies only to the clients of a virtual_server, and this director has none";

  private static final String USE_FIREWALL = "drop these clients in the firewall's input chain";

  /** IPv4 first, so that the addresses of a network follow each other. */
  private static final Comparator<InetAddress> ORDER =
      Comparator.comparingInt(Addresses::width)
          .thenComparing(InetAddress::getAddress, Arrays::compareUnsigned);

  private final Supplier<Configuration> running;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final ServiceSources sources;
  private final Peers peers;
  private final SharedOverrides shared;

  /** Connects the parts. */
  public BlockRules(
      Supplier<Configuration> running,
      AddressTable addresses,
      PlaneLoader loader,
      ServiceSources sources,
      Peers peers,
      SharedOverrides shared) {
    this.running = running;
    this.addresses = addresses;
    this.loader = loader;
    this.sources = sources;
    this.peers = peers;
    this.shared = shared;
  }

  /**
   * Checks the blocks of a command.
   *
   * @return a warning if some clients would still be served, or null
   * @throws IllegalArgumentException one is refused; the message says why
   */
  @Nullable String check(List<ServiceChange> changes, boolean ipvs) {
    List<ServiceChange> blocks =
        changes.stream().filter(c -> c.operation() == ServiceChange.Operation.BLOCK).toList();
    if (blocks.isEmpty()) {
      return null;
    }
    if (ipvs || loader.behindFirewall()) {
      throw new IllegalArgumentException(
          IPVS + ": drop them in the firewall's input chain, which IPVS obeys; or 'lvs_plane xdp'");
    }
    // A daemon without any configuration may get its services next, so it only warns.
    if (hasNoService()
        && !running.get().vrrpInstances().isEmpty()
        && blocks.stream().anyMatch(block -> block.force() == null)) {
      throw new IllegalArgumentException(
          "the block would have no effect, as " + NO_SERVICE + ": " + USE_FIREWALL);
    }
    NavigableMap<InetAddress, String> own = ownMachines();
    for (ServiceChange block : blocks) {
      if (block.force() == null) {
        check(BlockEditor.network(block), own);
      }
    }
    if (hasNoService()) {
      return "the block has no effect yet: " + NO_SERVICE;
    }
    List<String> programs = trackedPrograms();
    return programs.isEmpty() || blocks.stream().allMatch(block -> block.service() != null)
        ? null
        : "the block has no effect on ports of %s that no virtual_server has: for those, %s"
            .formatted(String.join(", ", programs), USE_FIREWALL);
  }

  private boolean hasNoService() {
    return sources.isEmpty() && !running.get().hasServices();
  }

  private List<String> trackedPrograms() {
    return running.get().trackers().programs().stream().map(TrackProgram::name).toList();
  }

  private static void check(Net network, NavigableMap<InetAddress, String> own) {
    Map.Entry<InetAddress, String> first = own.ceilingEntry(network.address());
    if (network.bits() == 0 || (first != null && network.contains(first.getKey()))) {
      String victim =
          network.bits() == 0 || first == null
              ? "everybody"
              : first.getValue() + " " + Addresses.text(first.getKey());
      throw new IllegalArgumentException(
          "%s contains %s, so nothing was changed; --force blocks it anyway"
              .formatted(network, victim));
    }
  }

  /**
   * The addresses of directors and servers, each with what it is. With full NAT, the servers' logs
   * show a virtual or local one in place of each client.
   */
  private NavigableMap<InetAddress, String> ownMachines() {
    NavigableMap<InetAddress, String> own = new TreeMap<>(ORDER);
    addresses.virtual().forEach(address -> own.put(address, "the virtual address"));
    addresses.owners().shared().forEach(address -> own.put(address, "the virtual address"));

    String server = "the real server";
    Set<InetAddress> local = new HashSet<>();
    for (VirtualServer service : sources.plan().pools().values()) {
      for (RealServer real : service.realServers()) {
        own.put(real.address(), server);
        local.addAll(real.forwarding().fullNat().localAddresses());
      }
      VirtualServer.SorryServer sorry = service.pool().sorryServer();
      if (sorry != null) {
        own.put(sorry.address(), "the sorry server");
      }
    }
    local.forEach(address -> own.put(address, "full NAT's local address"));
    sources.manual().forEach(s -> s.reals().forEach(real -> own.put(real.key().address(), server)));

    String director = "the director";
    Configuration configuration = running.get();
    configuration.vrrpInstances().stream()
        .flatMap(instance -> instance.transport().unicastPeers().stream())
        .forEach(peer -> own.put(peer.address(), director));
    if (configuration.connectionSync() != null) {
      configuration.connectionSync().peers().forEach(peer -> own.put(peer, director));
    }
    if (configuration.cluster() != null) {
      configuration.cluster().directors().forEach(one -> own.put(one.address(), director));
    }
    addresses.own().forEach(address -> own.put(address, "this director's address"));
    return own;
  }

  /** While there are blocks: a plane and peers that do not apply them. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    if (sources.overrides().blocks().size() == 0) {
      return all;
    }
    if (loader.behindFirewall() || (hasNoService() && !trackedPrograms().isEmpty())) {
      all.add(
          ProblemCode.CHANGE_REFUSED.of(
              Subject.DIRECTOR,
              "the stored blocks have no effect: " + (loader.behindFirewall() ? IPVS : NO_SERVICE),
              "move those of 'sluice get blocks' into the firewall, and 'sluice unblock' them"));
    }
    for (Peer peer : shared.scope().shared() ? peers.all() : List.<Peer>of()) {
      DirectorSummary summary = peer.summary();
      SharedChanges theirs = summary == null ? null : summary.changes();
      if (summary != null && theirs != null && theirs.enabled() && !theirs.knowsBlocks()) {
        String address = Addresses.text(peer.address());
        all.add(
            ProblemCode.CHANGES_NOT_SHARED.of(
                new Subject(Subject.Kind.PEER, address, summary.name()),
                summary.name() + " (" + address + ") would serve the blocked clients",
                SharedChanges.WITHOUT_BLOCKS));
      }
    }
    return all;
  }
}
