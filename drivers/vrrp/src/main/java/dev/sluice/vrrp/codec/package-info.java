/**
 * Encodes, decodes and validates VRRP adverts, and encodes gratuitous ARP frames and neighbor
 * advertisements. The package has no sockets or timers; the driver calls it on the VRRP thread.
 *
 * <p>To send an advert, {@link AdvertEncoder} encodes an {@link Advert} once into an {@link
 * AdvertTemplate}, which is patched for each send. To receive one, {@link AdvertDecoder} reads the
 * packet in place, and {@link AdvertValidator} validates it against the instance's {@link
 * ExpectedAdvert}. {@link IpsecAhAuthenticator} and {@link AdvertHmacAuthenticator} sign and verify
 * authenticated adverts.
 */
@NullMarked
package dev.sluice.vrrp.codec;

import org.jspecify.annotations.NullMarked;
