package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a configuration file leaves to its cluster.
 *
 * @param reserved the file's own addresses: no Service gets one, and no pod or node has one
 * @param tiers of the director's site; null: it has none
 */
public record Scope(Kubernetes settings, Set<InetAddress> reserved, Site.@Nullable Tiers tiers) {

  /** That of a file; null: it has no block {@code kubernetes}. */
  public static @Nullable Scope of(Configuration file, Set<InetAddress> ofServices) {
    Kubernetes settings = file.kubernetes();
    if (settings == null) {
      return null;
    }
    Set<InetAddress> reserved = new HashSet<>(ofServices);
    reserved.addAll(settings.localAddresses());
    file.statics().addresses().forEach(a -> reserved.add(a.address()));
    for (VrrpInstance instance : file.vrrpInstances()) {
      instance.held().addresses().forEach(a -> reserved.add(a.address()));
      instance.held().excludedAddresses().forEach(a -> reserved.add(a.address()));
    }
    if (file.announce() != null) {
      file.announce().addresses().forEach(a -> reserved.add(a.address()));
    }
    return new Scope(
        settings, Set.copyOf(reserved), file.site() == null ? null : file.site().tiers());
  }

  /** Why a Service cannot have an address, as the end of a sentence; null: it can. */
  @Nullable String refusal(InetAddress address) {
    if (settings.poolOf(address) == null) {
      return "is in no pool of the director";
    }
    return reserved.contains(address) ? "is used by the director's configuration file" : null;
  }

  /** Whether clients may be sent to an address that the cluster names. */
  boolean allowsServer(InetAddress address) {
    return !address.isAnyLocalAddress()
        && !address.isLoopbackAddress()
        && !address.isLinkLocalAddress()
        && !address.isMulticastAddress()
        && !reserved.contains(address)
        && settings.poolOf(address) == null;
  }
}
