package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Records the configured VIPs and static addresses in a file, so that the next daemon can recognize
 * the addresses that this daemon leaves behind if it is killed.
 *
 * <p>sluice marks the addresses that it adds to the kernel, but all daemons use the same mark. When
 * several daemons share a network namespace, only this file shows which daemon an address belongs
 * to. {@link VrrpService} stores each configuration on the core thread, and clears the file when
 * the daemon stops.
 */
final class VirtualAddressFile {
  private final RuntimeDir runtime;
  private final StateFile file;

  VirtualAddressFile(RuntimeDir runtime) {
    this.runtime = runtime;
    file =
        StateFile.runtime(
            runtime.directory().resolve("virtual-addresses"),
            "records of the virtual addresses",
            "rw-r--r--",
            StateFileChecksum.SECOND_LINE,
            StateFile.thread("storing the list of VIPs"));
  }

  /**
   * Returns a test for whether a marked address belonged to the previous daemon. Must be called
   * before the first {@link #store}.
   */
  Predicate<InetAddress> predecessorFilter() {
    if (!ConflictingDaemonFinder.mayShareNetwork(runtime)) {
      // No other daemon can own the marked addresses, so accept them all. This also works without
      // the file, which earlier releases did not write and a new container lacks.
      return _ -> true;
    }
    Set<InetAddress> recorded =
        file.load(text ->
                text.lines().skip(1).map(InetAddress::ofLiteral).collect(Collectors.toSet()))
            .orElse(Set.of());
    return recorded::contains;
  }

  void store(Configuration configuration) {
    Set<InetAddress> all = ConflictingDaemonFinder.vrrpAddresses(configuration);
    configuration.statics().addresses().forEach(address -> all.add(address.address()));
    file.save(
        all.stream()
            .map(address -> Addresses.text(address) + "\n")
            .collect(Collectors.joining("", "sluice addresses 1\n", "")));
  }

  /** Retries a failed write. */
  void tick() {
    file.tick();
  }

  /** Deletes the file, because a normal stop leaves no address behind. */
  void clear() {
    file.save(null);
    file.await(100);
  }
}
