package dev.sluice.daemon.ipvs;

import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.ipvs.IpvsNetlinkClient;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.ipvs.KernelEntryConverter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Copies into the eBPF plane the connections that the kernel's IPVS still holds after keepalived
 * has stopped. A master with IPVS repeats only its busy connections, so a new daemon could learn
 * the quiet ones in no other way.
 */
final class KernelConnectionImport {
  private static final System.Logger LOG = System.getLogger(KernelConnectionImport.class.getName());
  private static final int BATCH_SIZE = 4_096;

  /** After some seconds, the clients of a missing connection have been reset anyway. */
  private static final int MAX_ATTEMPTS = 20;

  private static final long RETRY_NANOS = 500_000_000L;

  private KernelConnectionImport() {}

  /** Starts the copy on its own thread, unless {@code ip_vs} is not loaded. */
  static void start(ServiceTable table, Timeouts timeouts, ConnectionTableAccess connections) {
    if (Files.exists(Path.of("/proc/net/ip_vs_conn"))) {
      var _ =
          Thread.ofPlatform()
              .name("sluice-ipvs-import")
              .daemon()
              .start(() -> copy(new KernelEntryConverter(table, timeouts), connections));
    }
  }

  private static void copy(KernelEntryConverter converter, ConnectionTableAccess connections) {
    long inserted = 0;
    for (int attempt = 1; ; attempt++) {
      try (Stream<KernelConnection> all = IpvsNetlinkClient.connections()) {
        Iterator<List<SyncedConnection>> batches =
            all.flatMap(entry -> converter.convert(entry).stream())
                .gather(Gatherers.windowFixed(BATCH_SIZE))
                .iterator();
        while (batches.hasNext()) {
          ConnectionStore.InsertResult result = connections.insert(batches.next());
          inserted += result == null ? 0 : result.inserted();
        }
        break;
      } catch (SyscallException | UncheckedIOException | IllegalStateException e) {
        if (attempt == MAX_ATTEMPTS) {
          LOG.log(
              System.Logger.Level.WARNING,
              "connections in the kernel''s IPVS were not taken over: {0}",
              e.getMessage());
          break;
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
    if (inserted > 0) {
      LOG.log(
          System.Logger.Level.INFO,
          "took over " + inserted + " connections from the kernel's IPVS");
    }
  }
}
