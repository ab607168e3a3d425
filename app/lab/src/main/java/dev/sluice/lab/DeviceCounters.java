package dev.sluice.lab;

/**
 * The byte and packet counters of a network device, as {@code ip -s link} reports them. The
 * directions are those of the device itself.
 */
public record DeviceCounters(long rxBytes, long rxPackets, long txBytes, long txPackets) {

  static DeviceCounters of(LenientJson link) {
    LenientJson rx = link.get("stats64").get("rx");
    LenientJson tx = link.get("stats64").get("tx");
    return new DeviceCounters(
        rx.get("bytes").number(),
        rx.get("packets").number(),
        tx.get("bytes").number(),
        tx.get("packets").number());
  }

  /** Returns the traffic between {@code earlier} and this reading. */
  public DeviceCounters since(DeviceCounters earlier) {
    return new DeviceCounters(
        rxBytes - earlier.rxBytes,
        rxPackets - earlier.rxPackets,
        txBytes - earlier.txBytes,
        txPackets - earlier.txPackets);
  }
}
