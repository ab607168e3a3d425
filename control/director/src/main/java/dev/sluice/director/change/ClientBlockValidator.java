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
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.override.ClientBlockEditor;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.linux.Addresses;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Validates {@code sluice block} commands, which make the data plane drop the packets of a client
 * network, and reports existing blocks that have no effect.
 *
 * <p>A block is rejected if this director forwards with IPVS, which cannot block clients. Without
 * {@code --force}, it is also rejected if the director has VRRP instances but no service, or if the
 * network contains everybody, a VIP, a director or a real server. {@link RuntimeChangeManager}
 * calls the validator on the core thread.
 */
public final class ClientBlockValidator {
  private static final String IPVS_CANNOT_BLOCK =
      "this director forwards with the kernel's IPVS, which cannot block clients";

  private static final String NO_SERVICE =
      "a block applies only to the clients of a virtual_server, and this director has none";

  private static final String USE_FIREWALL = "drop these clients in the firewall's input chain";

  /** Sorts IPv4 before IPv6, so that the addresses of one network are adjacent. */
  private static final Comparator<InetAddress> ADDRESS_ORDER =
      Comparator.comparingInt(Addresses::width)
          .thenComparing(InetAddress::getAddress, Arrays::compareUnsigned);

  private final Supplier<Configuration> running;
  private final VipOwnershipTable addresses;
  private final PlaneLoader loader;
  private final ServiceSourceMerger sources;

  public ClientBlockValidator(
      Supplier<Configuration> running,
      VipOwnershipTable addresses,
      PlaneLoader loader,
      ServiceSourceMerger sources) {
    this.running = running;
    this.addresses = addresses;
    this.loader = loader;
    this.sources = sources;
  }

  /**
   * Validates the blocks among a command's changes.
   *
   * @param ipvs whether IPVS forwards, or will once the data plane is loaded
   * @return a warning if some blocked clients would still be served, otherwise null
   * @throws IllegalArgumentException if a block is rejected; the message gives the reason
   */
  @Nullable String validate(List<ServiceChange> changes, boolean ipvs) {
    List<ServiceChange> blocks =
        changes.stream().filter(c -> c.operation() == ServiceChange.Operation.BLOCK).toList();
    if (blocks.isEmpty()) {
      return null;
    }
    // behindFirewall() is true if the loaded data plane is IPVS.
    if (ipvs || loader.behindFirewall()) {
      throw new IllegalArgumentException(
          IPVS_CANNOT_BLOCK + ": drop them in the firewall's input chain, which IPVS obeys");
    }
    // A daemon without any configuration may get its services next, so it only gets a warning.
    // force() is null unless the command has --force.
    if (hasNoService()
        && !running.get().vrrpInstances().isEmpty()
        && blocks.stream().anyMatch(block -> block.force() == null)) {
      throw new IllegalArgumentException(
          "the block would have no effect, as " + NO_SERVICE + ": " + USE_FIREWALL);
    }
    NavigableMap<InetAddress, String> protectedHosts =
        // Sorting all servers pays only if many networks are looked up.
        protectedAddresses(
            blocks.size() == 1
                ? ClientBlockEditor.network(blocks.getFirst())::contains
                : _ -> true);
    for (ServiceChange block : blocks) {
      if (block.force() == null) {
        validate(ClientBlockEditor.network(block), protectedHosts);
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

  private static void validate(Net network, NavigableMap<InetAddress, String> protectedHosts) {
    // If the network contains any protected address, it contains the lowest one at or above its
    // start.
    Map.Entry<InetAddress, String> first = protectedHosts.ceilingEntry(network.address());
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
   * Returns the addresses that a block must not contain, each with a description for the error
   * message. They include the VIPs and the local addresses, because with full NAT the servers' logs
   * show one of these in place of each client, and an operator might block it by mistake.
   */
  private NavigableMap<InetAddress, String> protectedAddresses(Predicate<InetAddress> mayMatter) {
    NavigableMap<InetAddress, String> descriptions = new TreeMap<>(ADDRESS_ORDER);
    addresses
        .serviceAddresses()
        .forEach(address -> descriptions.put(address, "the virtual address"));
    addresses
        .owners()
        .shared()
        .forEach(address -> descriptions.put(address, "the virtual address"));

    String server = "the real server";
    Set<InetAddress> local = new HashSet<>();
    for (VirtualServer service : sources.plan().pools().values()) {
      for (RealServer real : service.realServers()) {
        if (mayMatter.test(real.address())) {
          descriptions.put(real.address(), server);
        }
        local.addAll(real.forwarding().fullNat().localAddresses());
      }
      VirtualServer.SorryServer sorry = service.pool().sorryServer();
      if (sorry != null) {
        descriptions.put(sorry.address(), "the sorry server");
      }
    }
    local.forEach(address -> descriptions.put(address, "full NAT's local address"));
    sources
        .manualServices()
        .forEach(s -> s.reals().forEach(real -> descriptions.put(real.key().address(), server)));

    String director = "the director";
    Configuration configuration = running.get();
    configuration.vrrpInstances().stream()
        .flatMap(instance -> instance.transport().unicastPeers().stream())
        .forEach(peer -> descriptions.put(peer.address(), director));
    if (configuration.connectionSync() != null) {
      configuration.connectionSync().peers().forEach(peer -> descriptions.put(peer, director));
    }
    if (configuration.cluster() != null) {
      configuration
          .cluster()
          .directors()
          .forEach(member -> descriptions.put(member.address(), director));
    }
    addresses
        .nonVirtualAddresses()
        .forEach(address -> descriptions.put(address, "this director's address"));
    return descriptions;
  }

  /** Returns a problem if this director cannot apply the existing blocks. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    if (sources.overrides().blocks().size() == 0) {
      return all;
    }
    if (loader.behindFirewall() || (hasNoService() && !trackedPrograms().isEmpty())) {
      all.add(
          ProblemCode.CHANGE_REFUSED.of(
              Subject.DIRECTOR,
              "the stored blocks have no effect: "
                  + (loader.behindFirewall() ? IPVS_CANNOT_BLOCK : NO_SERVICE),
              "move those of 'sluice get blocks' into the firewall, and 'sluice unblock' them"));
    }

    return all;
  }
}
