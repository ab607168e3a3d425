package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.socket.InternetChecksum;
import dev.sluice.vrrp.codec.AdvertEncoder.Envelope;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A pre-encoded advert for one destination, so that sending an advert needs no encoding.
 *
 * <p>For each send, {@link #write} patches only the fields that change: the priority, the IPv4
 * identification, the checksums and the signatures. The checksums are computed from precomputed
 * partial sums. The driver keeps one template per instance and destination, and uses it only on the
 * VRRP thread.
 */
public final class AdvertTemplate {
  private final MemorySegment template;
  private final int length;
  private final boolean ipv4;
  private final boolean unicast;
  private final int messageOffset;
  private final long sourceHigh;
  private final long sourceLow;
  private final @Nullable IpsecAhAuthenticator ah;
  private final boolean hasTrailer;

  /**
   * The VRRP checksum of the template with priority 0, including the pseudo header, as a plain sum
   * that is not folded into 16 bits yet.
   */
  private final long sumWithoutPriority;

  /** The unfolded checksum of the IPv4 header with identification 0. */
  private final long headerSum;

  /**
   * Encodes the template.
   *
   * @param ah signs the packets of a version 2 advert with {@link AdvertAuthentication.Ah}; ignored
   *     otherwise
   * @param hasTrailer whether an {@code auth_hmac} trailer will follow the message
   */
  public AdvertTemplate(
      Advert advert, Envelope envelope, @Nullable IpsecAhAuthenticator ah, boolean hasTrailer) {
    byte[] bytes = new byte[AdvertEncoder.MAX_PACKET];
    ipv4 = envelope.ipv4();
    length = AdvertEncoder.encode(advert.withPriority(0), envelope, MemorySegment.ofArray(bytes));
    template =
        MemorySegment.ofArray(Arrays.copyOf(bytes, length + AdvertHmacAuthenticator.TRAILER));
    unicast = !envelope.destination().isMulticastAddress();
    messageOffset = AdvertEncoder.messageOffset(ipv4, advert.authentication());
    sourceHigh = AddressBits.high(envelope.source());
    sourceLow = AddressBits.low(envelope.source());
    this.ah = advert.authentication() instanceof AdvertAuthentication.Ah ? ah : null;
    this.hasTrailer = hasTrailer;
    template.set(SHORT, messageOffset + 6, (short) 0);
    int messageLength = length - messageOffset;
    // Over IPv6 the checksum covers the trailer, as the kernel computes it. Over IPv4 the checksum
    // ends before the trailer.
    int coveredBytes = messageLength + (hasTrailer && !ipv4 ? AdvertHmacAuthenticator.TRAILER : 0);
    sumWithoutPriority =
        InternetChecksum.sum(template, messageOffset, messageLength)
            + AdvertEncoder.pseudoHeaderSum(advert.version(), envelope, coveredBytes);
    if (ipv4) {
      // The IPv4 header has the total length at offset 2, the identification at 4 and the checksum
      // at 10.
      template.set(SHORT, 2, (short) (length + (hasTrailer ? AdvertHmacAuthenticator.TRAILER : 0)));
      template.set(SHORT, 4, (short) 0);
      template.set(SHORT, 10, (short) 0);
      headerSum = InternetChecksum.sum(template, 0, AdvertEncoder.IP_HEADER);
    } else {
      headerSum = 0;
    }
  }

  /**
   * Returns the {@code auth_hmac} trailer for this advert with the given priority. The same trailer
   * is valid for all destinations.
   *
   * @param clock the current {@link AdvertHmacAuthenticator#clock}
   */
  public MemorySegment sign(AdvertHmacAuthenticator association, int priority, long clock) {
    template.set(JAVA_BYTE, messageOffset + 2, (byte) priority);
    return association.sign(
        template, messageOffset, length - messageOffset, ipv4, sourceHigh, sourceLow, clock);
  }

  /** Returns the number of bytes that {@link #write} writes. */
  public int length() {
    return hasTrailer ? length + AdvertHmacAuthenticator.TRAILER : length;
  }

  /**
   * Writes the finished packet at the start of {@code out}.
   *
   * @param identification the IPv4 identification, 1 to 65535
   * @param trailer the result of {@link #sign}, or null if the advert has no trailer
   * @return the length of the packet in bytes
   */
  public int write(
      int priority, int identification, @Nullable MemorySegment trailer, MemorySegment out) {
    // The priority is byte 2 of the message, and thus the high byte of a 16-bit word.
    long sum = sumWithoutPriority + ((long) priority << 8);
    template.set(JAVA_BYTE, messageOffset + 2, (byte) priority);
    if (ipv4) {
      template.set(SHORT, 4, (short) identification);
      template.set(SHORT, 10, (short) InternetChecksum.fold(headerSum + identification));
    }
    if (hasTrailer && trailer != null) {
      MemorySegment.copy(trailer, 0, template, length, AdvertHmacAuthenticator.TRAILER);
      if (!ipv4) {
        sum += InternetChecksum.sum(trailer, 0, AdvertHmacAuthenticator.TRAILER);
      }
    }
    template.set(SHORT, messageOffset + 6, (short) InternetChecksum.fold(sum));
    int totalLength = length();
    MemorySegment.copy(template, 0, out, 0, totalLength);
    if (ah != null) {
      ah.sign(out, totalLength, unicast);
    }
    return totalLength;
  }
}
