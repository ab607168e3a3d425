package dev.sluice.bench.rig;

import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.util.List;

/** A lab with one network, 10.99.0.0/16, whose hosts have numbers; adverts on it are recorded. */
public final class Lan implements AutoCloseable {
  public final Lab lab = Lab.open();
  private final Segment segment = lab.segment("lan");
  private final Capture wire = Capture.on(lab, segment);

  /** It has no hosts yet. */
  public Lan() {}

  /** The address of a host. */
  public String address(int host) {
    return "10.99.0." + host;
  }

  /** A new host, joined by eth0. */
  public Host host(String name, int host) {
    return segment.join(lab.host(name), address(host) + "/16");
  }

  /** The adverts that a host has sent since a time. */
  public List<CapturedFrame.Advert> adverts(int host, long since) {
    return wire.adverts(since, address(host));
  }

  /** The longest time between two adverts of a host since a time, in milliseconds. */
  public double longestGap(int host, long since) {
    List<Long> times = adverts(host, since).stream().map(CapturedFrame.Advert::nanos).toList();
    long longest = 0;
    for (int i = 1; i < times.size(); i++) {
      longest = Math.max(longest, times.get(i) - times.get(i - 1));
    }
    return longest / 1e6;
  }

  /** Removes the whole lab. */
  @Override
  public void close() {
    lab.close();
  }
}
