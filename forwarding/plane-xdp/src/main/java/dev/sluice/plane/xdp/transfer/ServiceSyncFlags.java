package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes the flags of connection sync into the BPF records of the services. It is thread-safe. */
final class ServiceSyncFlags {
  private final PlaneMaps maps;
  private final MapReportReader tableReader;

  /** The services that are flagged as served by a peer. */
  private Set<VirtualServer.Key> flaggedPeerServices = Set.of();

  private MapReportReader.@Nullable KeyLookup flaggedWithNames;

  ServiceSyncFlags(PlaneMaps maps, MapReportReader tableReader) {
    this.maps = maps;
    this.tableReader = tableReader;
  }

  /** Sets the services for which the programs send no sync records. */
  void setWithheld(Set<VirtualServer.Key> services) {
    write(Layout.Service.NO_SYNC, services);
  }

  synchronized void setServedByPeers(Set<VirtualServer.Key> servedByPeers) {
    if (flaggedWithNames != tableReader.keyLookup() || !servedByPeers.equals(flaggedPeerServices)) {
      flaggedWithNames = tableReader.keyLookup();
      write(Layout.Service.SERVED_BY_PEER, servedByPeers);
    }
    // Keep the new instance, so that the next comparison succeeds by identity.
    flaggedPeerServices = servedByPeers;
  }

  /** Sets a one-byte flag for the given services, and clears it for all other services. */
  private void write(int flagOffset, Set<VirtualServer.Key> services) {
    MapReportReader.KeyLookup names = tableReader.keyLookup();
    for (int i = 0; i < maps.serviceLimit(); i++) {
      VirtualServer.Key service = names.service(i);
      long offset = (long) i * Layout.Service.SIZE + flagOffset;
      maps.services.set(
          JAVA_BYTE, offset, (byte) (service != null && services.contains(service) ? 1 : 0));
    }
  }
}
