package dev.sluice.director.election;

import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps an instance with a dead gateway from preempting a master that cannot be asked. The gateway
 * may be dead there, too, so a master whose priority drops still loses the addresses.
 */
final class GatewayHolds {
  private static final int OWNER = 255;

  private record Master(InetAddress address, int highestPriority) {}

  private Map<String, Master> masters = Map.of();

  void observe(List<Instance> instances) {
    Map<String, Master> next = new HashMap<>();
    for (Instance instance : instances) {
      InetAddress address = instance.master();
      if (address != null) {
        Master last = masters.get(instance.name());
        int before = last != null && last.address.equals(address) ? last.highestPriority : 0;
        next.put(instance.name(), new Master(address, Math.max(before, instance.masterPriority())));
      }
    }
    masters = next;
  }

  /** Why an instance leaves its master in place, given the dead gateways by virtual address. */
  Optional<Diagnosis> of(Instance instance, Map<InetAddress, Diagnosis> dead) {
    Master master = masters.get(instance.name());
    boolean lowered = master != null && instance.masterPriority() < master.highestPriority;
    return lowered || instance.priority() == OWNER
        ? Optional.empty()
        : Stream.concat(instance.addresses().stream(), instance.excluded().stream())
            .flatMap(address -> Stream.ofNullable(dead.get(address)))
            .findFirst();
  }
}
