package dev.sluice.director.catalog;

import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the directors whose real server answers after a boot, before their daemon has put the VIP
 * on the loopback. Such a server passes its checks and drops its clients.
 *
 * <p>A machine counts as switched off only if neither its server nor its sync port answers, so that
 * a stopped daemon or a blocked sync port takes no server out. A check through the VIP would be
 * more direct, but would fail the first trial of a rollout, when the other director has no file
 * yet.
 */
final class BootingDirectors {
  private List<Peer> peers = List.of();

  /** When the check of a peer's server last found it silent; any answer removes it. */
  private final Map<InetAddress, Long> silentAt = new HashMap<>();

  /** The same for machines that were switched off; they stay until their server passes a check. */
  private final Map<InetAddress, Long> offAt = new HashMap<>();

  /** When a check of a peer's server last passed. */
  private final Map<InetAddress, Long> answeredAt = new HashMap<>();

  private final Set<InetAddress> booting = new HashSet<>();

  /** Takes the state of the peers, and returns whether a server may be used again. */
  boolean onPeers(List<Peer> next) {
    peers = next;
    List<InetAddress> addresses = next.stream().map(Peer::address).toList();
    silentAt.keySet().retainAll(addresses);
    answeredAt.keySet().retainAll(addresses);
    Set<InetAddress> absent =
        next.stream()
            .filter(peer -> peer.absence() != null && !peer.absence().refused())
            .map(Peer::address)
            .collect(Collectors.toSet());
    offAt.keySet().retainAll(absent);
    findSwitchedOff();
    return booting.retainAll(absent);
  }

  /**
   * Takes the state of a check, and returns whether its server has just become unusable.
   *
   * @param returnedNanos until then this director may have been the one that was cut off
   */
  boolean onCheck(CheckResult result, long returnedNanos) {
    InetAddress server = result.id().address();
    CheckOutcome outcome = result.outcome();
    if (outcome == null || peers.stream().noneMatch(peer -> peer.address().equals(server))) {
      return false;
    }
    if (!result.up() && outcome.unanswered()) {
      // After a quick boot, another service's check may still time out while the server already
      // has clients again. Taking the server out then would reset their connections.
      if (result.verifiedNanos() >= answeredAt.getOrDefault(server, CheckResult.NEVER)) {
        silentAt.put(server, result.verifiedNanos());
        findSwitchedOff();
      }
      return false;
    }
    if (result.up() && result.failures() == 0 && !outcome.unanswered()) {
      answeredAt.put(server, result.atNanos());
    }
    silentAt.remove(server);
    Long off = result.up() ? offAt.remove(server) : null;
    return off != null && off > returnedNanos && booting.add(server);
  }

  private void findSwitchedOff() {
    for (Peer peer : peers) {
      Long silent = silentAt.get(peer.address());
      if (silent != null && peer.isSilent()) {
        offAt.put(peer.address(), silent);
      }
    }
  }

  /** A service's servers that lack its VIP, with the reason. */
  Map<RealKey, Diagnosis> unprepared(VirtualServer service) {
    Map<RealKey, Diagnosis> found = new HashMap<>();
    for (RealServer real : booting.isEmpty() ? List.<RealServer>of() : service.realServers()) {
      if (booting.contains(real.address()) && real.forwarding().method() == ForwardingMethod.DR) {
        found.put(
            new RealKey(real.address(), real.port()),
            new Diagnosis(
                "that director was unreachable and its sluice has not connected since, so it probably"
                    + " lacks the VIP",
                "enable and start sluice on " + Addresses.text(real.address())));
      }
    }
    return found;
  }
}
