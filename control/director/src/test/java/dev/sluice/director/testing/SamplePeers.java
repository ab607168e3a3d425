package dev.sluice.director.testing;

import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What connection sync reports about a peer, without the parts that few tests need. */
public final class SamplePeers {
  private SamplePeers() {}

  /** A summary that describes only VRRP instances. */
  public static DirectorSummary summary(
      String name,
      boolean handingOver,
      boolean assistingHandover,
      List<DirectorSummary.Router> routers) {
    return new DirectorSummary(
        name,
        handingOver,
        assistingHandover,
        DirectorSummary.SyncDaemon.UNKNOWN,
        routers,
        Set.of(),
        null,
        null,
        SiteDrainCommands.NONE,
        null,
        null,
        null,
        null,
        null,
        null,
        ClientArrivalReport.NONE,
        List.of(),
        List.of(),
        null);
  }

  /** A peer that is not absent, has no port clashes, and whose clock agrees with the local one. */
  public static Peer peer(
      InetAddress address,
      boolean connectAttempted,
      Direction inbound,
      Direction outbound,
      long unknownServiceCount,
      long tableFullCount,
      @Nullable DirectorSummary summary) {
    return new Peer(
        address,
        connectAttempted,
        inbound,
        outbound,
        unknownServiceCount,
        tableFullCount,
        0,
        summary,
        null,
        0);
  }
}
