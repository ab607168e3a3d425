/**
 * The protocol by which directors send each other a copy of every VRRP advert as an authenticated
 * UDP datagram (docs/development/vrrp.md#copies-of-adverts). This second path prevents a split
 * brain when a network or firewall drops VRRP packets.
 *
 * <p>{@link AdvertCopySettings} selects the peers. {@link AdvertCopyCodec} verifies the signature
 * of a received datagram and decodes it. The peer's {@link AdvertCopyReplayGuard} then rejects
 * replayed and late copies, and {@link AdvertDeduplicator} drops a copy whose advert has already
 * arrived directly. The remaining copies are validated like any other advert.
 *
 * <p>The package has no socket or clock. The driver's {@code AdvertCopyTransport} runs it on the
 * VRRP thread.
 */
@NullMarked
package dev.sluice.vrrp.copy;

import org.jspecify.annotations.NullMarked;
