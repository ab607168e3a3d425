package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;

/** Makes every call on one of a driver's sockets fail, until this object is closed. */
final class BrokenSocket implements AutoCloseable {
  private static final CFunction DUP = Sys.bind("dup");
  private static final CFunction DUP2 = Sys.bind("dup2");

  private final TestRouter router;
  private final int fd;
  private final int saved;

  private BrokenSocket(TestRouter router, String... fields) {
    this.router = router;
    fd = (Integer) router.onVrrpThread(() -> router.part(fields));
    saved = DUP.call(ThreadBuffers.current().errno, fd);
    Fd.Pipe pipe = Fd.Open.pipe();
    replaceBy(pipe.reading());
    Fd.close(pipe.reading());
    Fd.close(pipe.writing());
  }

  /** Breaks the socket that changes addresses, routes and rules. */
  static BrokenSocket netlink(TestRouter router) {
    return new BrokenSocket(router, "engine", "netlink", "socket", "fd");
  }

  static BrokenSocket nftables(TestRouter router) {
    return new BrokenSocket(router, "engine", "firewall", "nftables", "socket", "fd");
  }

  /** Breaks the socket that creates and deletes virtual MAC devices. */
  static BrokenSocket links(TestRouter router) {
    return new BrokenSocket(router, "engine", "vmacs", "links", "linkNetlink", "socket", "fd");
  }

  private void replaceBy(int other) {
    int result = router.onVrrpThread(() -> DUP2.call(ThreadBuffers.current().errno, other, fd));
    assertThat(result).isEqualTo(fd);
  }

  @Override
  public void close() {
    replaceBy(saved);
    Fd.close(saved);
  }
}
