package dev.sluice.diagnose.splitbrain;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.symptom.FormerMaster;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Why two routers are MASTER of one address, as far as this machine can tell. */
public sealed interface Cause {
  /**
   * Our adverts do not leave this machine.
   *
   * @param errno the kernel's error
   * @param by chains that may drop them; if some do so for sure, only these
   */
  record NotSent(int errno, List<DroppingChain> by) implements Cause {}

  /**
   * The other master's adverts reach our instance, which has to drop them: the two configurations
   * differ.
   */
  record Dropped(DroppedAdvert advert) implements Cause {}

  /** The other master's adverts have another virtual router id. */
  record OtherId(ReceivedAdvert advert) implements Cause {}

  /** One side uses multicast, the other unicast. */
  record OtherKind(ReceivedAdvert advert) implements Cause {}

  /** The other master's adverts arrive at another interface than the configured one. */
  record OtherInterface(ReceivedAdvert advert) implements Cause {}

  /**
   * The other master's adverts arrive at the machine and do not reach the daemon.
   *
   * @param by as in {@link NotSent}
   * @param strict whether rp_filter drops them, because the route to the sender uses another
   *     interface
   */
  record Withheld(ReceivedAdvert advert, List<DroppingChain> by, boolean strict) implements Cause {}

  /** It stays MASTER although we win: it ignores our adverts. */
  record Deaf(InetAddress sender) implements Cause {}

  /** It has our address, and none of its adverts arrive. */
  record Silent(Symptom.AddressTaken claim) implements Cause {}

  /** It also has this machine's own address, so the kernel discards its adverts. */
  record SameAddress(Symptom.AddressTaken claim, InetAddress address) implements Cause {}

  /**
   * Finds the cause in another machine's answers to ARP or neighbor discovery.
   *
   * <p>A master whose daemon was killed keeps answering until its addresses expire. That is no
   * second master, so only a probe after the end of that lease counts.
   *
   * @param probedAt when the probe that found the claim ended
   * @return null: the claim does not show a second master yet
   */
  static @Nullable Cause ofClaim(
      VrrpSnapshot.Instance master, Symptom.AddressTaken claim, Instant probedAt) {
    InetAddress duplicate = claim.duplicate();
    if (duplicate != null) {
      return new SameAddress(claim, duplicate);
    }
    return FormerMaster.mayHaveAnswered(master, probedAt) ? null : new Silent(claim);
  }

  /**
   * Finds the cause for an instance in the received adverts.
   *
   * @param before the instance before adverts were collected
   * @param now the instance afterwards
   * @return null: they do not explain another master
   */
  static @Nullable Cause of(
      VrrpSnapshot.Instance before, VrrpSnapshot.Instance now, Collection<ReceivedAdvert> arrived) {
    if (before.state() != VrrpState.MASTER || now.state() != VrrpState.MASTER) {
      return null;
    }
    if (before.adverts().refused() != 0
        && now.adverts().refused() != 0
        && !now.adverts().copies().work()) {
      return new NotSent(now.adverts().refused(), List.of());
    }
    Cause found = null;
    boolean heard = now.adverts().heard() != before.adverts().heard();
    for (ReceivedAdvert advert : arrived) {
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
      } else if (heard) {
        return null;
      } else {
        return new Withheld(advert, List.of(), false);
      }
    }
    return found;
  }
}
