package dev.sluice.bench.rig;

import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.util.List;

/** A network of a lab, 10.NUMBER.0.0/16, whose hosts have numbers; adverts on it are recorded. */
public final class Lan implements AutoCloseable {
  public final Lab lab;
  public final Segment segment;
  public final Capture wire;
  private final int number;

  /** A network in a lab. */
  public Lan(Lab lab, int number) {
    this.lab = lab;
    this.number = number;
    segment = lab.segment("lan" + number);
    wire = Capture.on(lab, segment);
  }

  /** A network in a lab of its own, which goes with it. */
  public Lan() {
    this(Lab.open(), 99);
  }

  /** The address of a host. */
  public String address(int host) {
    return "10.%d.0.%d".formatted(number, host);
  }

  /** A virtual address. */
  public String vip(int which) {
    return "10.%d.1.%d".formatted(number, which);
  }

  /** A new host, joined by eth0. */
  public Host host(String name, int host) {
    return join(lab.host(name), "eth0", host);
  }

  /** Joins a host by another device. */
  public Host join(Host host, String device, int as) {
    return segment.join(host, device, address(as) + "/16");
  }

  /** The adverts that a host has sent since a time. */
  public List<CapturedFrame.Advert> adverts(int host, long since) {
    return wire.adverts(since, address(host));
  }

  /** The longest time between two adverts of a host since a time, in milliseconds. */
  public double longestGap(int host, long since) {
    return longestGap(adverts(host, since).stream().map(CapturedFrame.Advert::nanos).toList());
  }

  /** The longest time between two of these, in milliseconds. */
  public static double longestGap(List<Long> times) {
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
