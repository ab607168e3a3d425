package dev.sluice.diagnose.splitbrain;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.symptom.FormerMasterLease;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reason for a split brain, in which two routers are MASTER of the same address, as far as this
 * host can observe it. {@link #of} derives a cause from captured adverts, and {@link #ofClaim} from
 * another host's ARP or neighbor discovery replies. {@link SplitBrainWatch} selects the most
 * certain cause, and {@link SplitBrainText} turns it into a message.
 */
public sealed interface SplitBrainCause {
  /**
   * Our adverts do not leave this host.
   *
   * @param errno the error with which sending fails
   * @param by the firewall chains that may drop the adverts; if some certainly do, only those
   */
  record NotSent(int errno, List<DroppingChain> by) implements SplitBrainCause {}

  /**
   * The other master's adverts reach our instance, which has to drop them: the two configurations
   * differ.
   */
  record Dropped(DroppedAdvert advert) implements SplitBrainCause {}

  /** The other master's adverts have another virtual router id. */
  record OtherId(CapturedAdvert advert) implements SplitBrainCause {}

  /** One side uses multicast, the other unicast. */
  record OtherKind(CapturedAdvert advert) implements SplitBrainCause {}

  /** The other master's adverts arrive at another interface than the configured one. */
  record OtherInterface(CapturedAdvert advert) implements SplitBrainCause {}

  /**
   * The other master's adverts arrive at this host, but the kernel drops them before they reach the
   * daemon.
   *
   * @param by the firewall chains that may drop them, as in {@link NotSent}
   * @param strict whether rp_filter drops them, because the route to the sender uses another
   *     interface
   */
  record DroppedByKernel(CapturedAdvert advert, List<DroppingChain> by, boolean strict)
      implements SplitBrainCause {}

  /**
   * The other router stays MASTER although it loses the election: it does not receive our adverts,
   * or ignores them.
   */
  record IgnoresOurAdverts(InetAddress sender) implements SplitBrainCause {}

  /** Another host has our VIP, and none of its adverts arrive. */
  record Silent(Symptom.AddressTaken claim) implements SplitBrainCause {}

  /**
   * A peer reports through connection sync that it is MASTER, and no advert shows why.
   *
   * @param peer the peer's name and address
   */
  record Reported(String peer) implements SplitBrainCause {}

  /** The other master also has this host's own address, so the kernel discards its adverts. */
  record SameAddress(Symptom.AddressTaken claim, InetAddress address) implements SplitBrainCause {}

  /**
   * Finds the cause in another machine's answers to ARP or neighbor discovery.
   *
   * <p>A master whose daemon was killed keeps answering until its addresses expire. That is no
   * second master, so only a probe after the end of that lease counts.
   *
   * @param probedAt when the probe that found the claim ended
   * @return null: the claim does not show a second master yet
   */
  static @Nullable SplitBrainCause ofClaim(
      VrrpSnapshot.Instance master, Symptom.AddressTaken claim, Instant probedAt) {
    InetAddress duplicate = claim.duplicate();
    if (duplicate != null) {
      return new SameAddress(claim, duplicate);
    }
    return FormerMasterLease.mayHaveAnswered(master, probedAt) ? null : new Silent(claim);
  }

  /**
   * Derives the cause for an instance from captured adverts.
   *
   * @param before the instance's state before the capture
   * @param now the instance's state after the capture
   * @return null if the adverts do not explain a second master
   */
  static @Nullable SplitBrainCause of(
      VrrpSnapshot.Instance before, VrrpSnapshot.Instance now, Collection<CapturedAdvert> arrived) {
    if (before.state() != VrrpState.MASTER || now.state() != VrrpState.MASTER) {
      return null;
    }
    if (before.adverts().sendErrno() != 0
        && now.adverts().sendErrno() != 0
        && !now.adverts().copies().isWorking()) {
      return new NotSent(now.adverts().sendErrno(), List.of());
    }
    SplitBrainCause found = null;
    boolean received = now.adverts().received() != before.adverts().received();
    for (CapturedAdvert advert : arrived) {
      if (!advert.concerns(now)) {
        continue;
      }
      boolean there = now.interfaceName().isEmpty() || now.interfaceName().equals(advert.device());
      boolean kind = now.adverts().unicast() == (advert.destination() != null);
      if (advert.virtualRouterId() != now.virtualRouterId()) {
        found = new OtherId(advert);
      } else if (!kind) {
        found = new OtherKind(advert);
      } else if (!there) {
        // The advert may also appear at devices above or below the right one.
        found = found == null ? new OtherInterface(advert) : found;
      } else if (received) {
        return null;
      } else {
        return new DroppedByKernel(advert, List.of(), false);
      }
    }
    return found;
  }
}
