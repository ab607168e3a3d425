package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Records the configured addresses for the successor of a killed daemon. All daemons give theirs
 * the same mark, so where there are several, only this file says whose an address is.
 */
final class RecordedAddresses {
  private final RuntimeDir runtime;
  private final StateFile file;

  RecordedAddresses(RuntimeDir runtime) {
    this.runtime = runtime;
    file =
        StateFile.runtime(
            runtime.directory().resolve("virtual-addresses"),
            "records of the virtual addresses",
            "rw-r--r--",
            Checksum.SECOND_LINE,
            StateFile.thread());
  }

  /** Which marked addresses are the predecessor's; to be asked before the first {@link #store}. */
  Predicate<InetAddress> leftBehind() {
    if (!OtherDaemons.mayShareNetwork(runtime)) {
      return _ -> true; // earlier releases and new containers have no file
    }
    Set<InetAddress> recorded =
        file.load(text ->
                text.lines().skip(1).map(InetAddress::ofLiteral).collect(Collectors.toSet()))
            .orElse(Set.of());
    return recorded::contains;
  }

  void store(Configuration configuration) {
    Set<InetAddress> all = OtherDaemons.held(configuration);
    configuration.statics().addresses().forEach(one -> all.add(one.address()));
    file.keep(
        all.stream()
            .map(one -> Addresses.text(one) + "\n")
            .collect(Collectors.joining("", "sluice addresses 1\n", "")));
  }

  /** An orderly end leaves no address behind. */
  void clear() {
    file.keep(null);
    file.await(100);
  }
}
