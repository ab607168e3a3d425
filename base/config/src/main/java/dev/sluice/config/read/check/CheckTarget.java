package dev.sluice.config.read.check;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a check asks, unless it names another address or port.
 *
 * @param method how packets reach the real server; null: it is a program on this machine
 * @param vip the address of the server's service; null: it has none
 * @param tells what that port expects in front of its clients' data
 * @param virtual for a program, the addresses of the instances that track it; else empty
 */
public record CheckTarget(
    InetAddress address,
    int port,
    @Nullable ForwardingMethod method,
    @Nullable InetAddress vip,
    ClientAddress tells,
    List<InetAddress> virtual) {
  public static CheckTarget ofProgram(InetAddress address, int port, List<InetAddress> virtual) {
    return new CheckTarget(address, port, null, null, ClientAddress.HIDDEN, virtual);
  }
}
