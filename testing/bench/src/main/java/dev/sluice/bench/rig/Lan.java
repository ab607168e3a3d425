package dev.sluice.bench.rig;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.util.List;

/**
 * A benchmark fixture with its own lab and a single network, 10.99.0.0/16. Hosts are identified by
 * the last byte of their address. A background thread captures the VRRP adverts on the network, so
 * that benchmarks can time them.
 */
public final class Lan implements AutoCloseable {
  public final Lab lab = Lab.open();
  public final VirtualSwitch segment = lab.segment("lan");
  private final Capture wire = Capture.on(lab, segment);

  /** It has no hosts yet. */
  public Lan() {}

  /** The address of a host. */
  public String address(int host) {
    return "10.99.0." + host;
  }

  /** A new host, joined by eth0. */
  public LabHost host(String name, int host) {
    return segment.join(lab.host(name), address(host) + "/16");
  }

  /** The adverts that a host has sent since a time. */
  public List<CapturedFrame.Advert> adverts(int host, long since) {
    return wire.adverts(since, address(host));
  }

  /** The longest time between two adverts of a host since a time, in milliseconds. */
  public double maxAdvertGapMillis(int host, long since) {
    List<Long> times = adverts(host, since).stream().map(CapturedFrame.Advert::nanos).toList();
    long max = 0;
    for (int i = 1; i < times.size(); i++) {
      max = Math.max(max, times.get(i) - times.get(i - 1));
    }
    return max / 1e6;
  }

  /** Removes the whole lab. */
  @Override
  public void close() {
    lab.close();
  }
}
