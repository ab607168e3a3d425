package dev.sluice.sync;

import java.net.InetAddress;
import java.util.List;

/**
 * What a director has seen of the clients of its VRRP addresses, as part of its {@link
 * DirectorSummary}.
 *
 * @param served whether clients have reached the director as master since its start
 * @param misdirected the addresses whose clients arrive at the director, although it lacks them
 */
public record ClientArrivalReport(boolean served, List<Misdirected> misdirected) {
  /** The report of a director that has seen no client, or whose release does not report that. */
  public static final ClientArrivalReport NONE = new ClientArrivalReport(false, List.of());

  /** The maximum number of addresses that are sent. */
  public static final int MAX_ADDRESSES = 256;

  /** Copies the list. */
  public ClientArrivalReport {
    misdirected = List.copyOf(misdirected);
  }

  /**
   * An address whose clients arrive at the wrong director.
   *
   * @param sender the source MAC address of their frames
   * @param lasting whether they have kept arriving for long enough to be a problem
   */
  public record Misdirected(InetAddress address, String sender, boolean lasting) {}
}
