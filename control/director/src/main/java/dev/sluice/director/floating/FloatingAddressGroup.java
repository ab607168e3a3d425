package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A view, at one moment, of the floating IPs of VRRP instances that fail over together. Floating
 * IPs are moved through a cloud provider's API, so a director can be master and still be unable to
 * get them. The API call {@code READ} asks which host has an address (its <em>holder</em>), {@code
 * TAKE} moves the address here, and {@code CHECK} tests the permission to do that.
 *
 * <p>The handover rules ask this view whether this director may preempt, whether it should step
 * down as master in favor of a backup, and which VIPs it must keep afterward. {@link
 * FloatingAddressManager#groupOf} creates it, on the core thread.
 */
public final class FloatingAddressGroup {
  private final List<FloatingAddressReconciler> reconcilers;
  private final long now;

  FloatingAddressGroup(List<FloatingAddressReconciler> reconcilers, long now) {
    this.reconcilers = reconcilers;
    this.now = now;
  }

  /**
   * Returns why this director must not preempt a master, or null if it may. It must not if calls to
   * the provider fail, or if its permission to move an address is not confirmed yet.
   */
  public @Nullable String preemptionBlocker() {
    Diagnosis fault = providerFailure();
    return fault != null
        ? fault.fact()
        : addressesToMove()
            .filter(reconciler -> !reconciler.permissionProbe.hasPassed())
            .map(reconciler ->
                "the permission to move " + label(reconciler) + " is not confirmed yet")
            .findFirst()
            .orElse(null);
  }

  /**
   * Returns the API failure that keeps this director from moving an address, or null if there is
   * none.
   */
  public @Nullable Diagnosis providerFailure() {
    return addressesToMove()
        .flatMap(reconciler ->
            Stream.of(
                    reconciler.stepDownPolicy.cause(),
                    reconciler.failures.persistent(FloatingIpOperation.READ),
                    reconciler.failures.persistent(FloatingIpOperation.CHECK),
                    reconciler.permissionProbe.failedMove())
                .filter(Objects::nonNull)
                .map(failure ->
                    new Diagnosis(
                        "this director cannot move %s (%s)"
                            .formatted(label(reconciler), failure.message()),
                        FloatingAddressProblems.remedy(failure))))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the addresses that this director would have to move here: all except those that the
   * provider confirms to be here, and those that seem to be deleted.
   */
  private Stream<FloatingAddressReconciler> addressesToMove() {
    return reconcilers.stream()
        .filter(reconciler ->
            !(reconciler.isHeldLocally() && isReadable(reconciler))
                && !isUnknownToAccount(reconciler));
  }

  private static boolean isReadable(FloatingAddressReconciler reconciler) {
    return reconciler.holder() != null
        && reconciler.failures.persistent(FloatingIpOperation.READ) == null;
  }

  /**
   * Returns whether the provider denies reading this address while another address of the same
   * account is readable, which suggests that the address was deleted. A deleted address is no
   * better off at another director, and must not keep the other addresses from moving.
   */
  private boolean isUnknownToAccount(FloatingAddressReconciler reconciler) {
    Refused read = reconciler.failures.last(FloatingIpOperation.READ);
    FloatingAddress settings = reconciler.settings();
    return read != null
        && read.reason() == Reason.DENIED
        && reconcilers.stream()
            .filter(FloatingAddressGroup::isReadable)
            .map(FloatingAddressReconciler::settings)
            .anyMatch(other ->
                other.provider() == settings.provider()
                    && other.account().equals(settings.account()));
  }

  /**
   * Returns why a peer cannot move these addresses, according to its report, or null if the report
   * shows no reason.
   */
  public @Nullable String blockerAtPeer(Peer peer) {
    if (reconcilers.isEmpty() || peer.summary() == null || peer.summary().report() == null) {
      return null;
    }
    Set<InetAddress> configured = peer.summary().report().floatingAddresses();
    for (FloatingAddressReconciler reconciler : reconcilers) {
      InetAddress address = reconciler.settings().address();
      if (configured != null && !configured.contains(address)) {
        return peer.label() + " has no floating_address block for " + Addresses.text(address);
      }
    }
    return peer.summary().report().problems().stream()
        .filter(line -> line.code().equals(ProblemCode.FLOATING_API_FAILED.wireName()))
        // A line can stand for several problems of the same kind, and then names only the first
        // address. Such a line may concern any address.
        .filter(line ->
            line.count() > 1
                || reconcilers.stream()
                    .anyMatch(reconciler ->
                        Addresses.text(reconciler.settings().address()).equals(line.subjectId())))
        .map(line -> peer.label() + " reports " + line.summary())
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns whether this master should step down because it cannot take an address. Unless the move
   * is denied, it stays master while it holds another address of the group, because a rate limit
   * may let the addresses move only one by one.
   */
  public boolean shouldStepDown() {
    return addressesToMove()
        .anyMatch(reconciler -> {
          Refused failure = reconciler.failures.persistent(FloatingIpOperation.TAKE);
          return failure != null
              && reconciler.stepDownPolicy.shouldStepDown(reconciler, now)
              && (failure.reason() == Reason.DENIED
                  || reconcilers.stream()
                      .noneMatch(other -> other.stepDownPolicy.isSurelyHeldLocally(other)));
        });
  }

  /**
   * Returns whether this master should step down although the provider has not named another
   * holder, so that stepping down is only a guess.
   */
  public boolean isStepDownSpeculative() {
    return shouldStepDown()
        && reconcilers.stream().allMatch(FloatingAddressReconciler::mayBeHeldLocally);
  }

  /** Records that this master resigns in favor of a backup. */
  public void onResigned() {
    reconcilers.forEach(reconciler -> reconciler.stepDownPolicy.onResigned(reconciler, now));
  }

  /**
   * Returns whether a master has to hand these addresses over before it stops. That includes
   * addresses whose move to this director may still be in progress.
   */
  public boolean shouldDelayStop() {
    return reconcilers.stream()
        .anyMatch(reconciler ->
            !reconciler.settings().switchoverWait().isZero()
                && (reconciler.mayBeHeldLocally()
                    || reconciler.failures.last(FloatingIpOperation.TAKE) == null));
  }

  /**
   * Returns those of the instances' VIPs that must stay configured after leaving MASTER, because
   * the provider may still send clients here.
   */
  public Stream<InetAddress> vipsToKeep(Stream<InetAddress> vips) {
    // All addresses are kept for as long as one is needed, because with full NAT one of them may be
    // the source address for the connections of the others.
    return reconcilers.stream().anyMatch(reconciler -> reconciler.isNeeded(now))
        ? vips.filter(vip ->
            reconcilers.stream().anyMatch(reconciler -> deliversTo(reconciler.settings(), vip)))
        : Stream.empty();
  }

  private static boolean deliversTo(FloatingAddress floating, InetAddress vip) {
    if (floating.provider() == ProviderKind.HETZNER
        && floating.address() instanceof Inet6Address
        && vip instanceof Inet6Address) {
      // At Hetzner, a floating IPv6 address stands for its whole /64, so compare the first 8 bytes.
      return Arrays.equals(floating.address().getAddress(), 0, 8, vip.getAddress(), 0, 8);
    }
    return vip.equals(floating.address()) || vip.equals(floating.access().privateAddress());
  }

  private static String label(FloatingAddressReconciler reconciler) {
    return "floating_address " + Addresses.text(reconciler.settings().address());
  }
}
