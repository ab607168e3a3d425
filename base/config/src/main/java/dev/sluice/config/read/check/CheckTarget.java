package dev.sluice.config.read.check;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The real server or local program that a health check connects to, unless the check has its own
 * {@code connect_ip} or {@code connect_port}.
 *
 * @param method the forwarding method of the real server, or null for a program on this host
 * @param vip the address of the server's service, or null if there is none
 * @param clientAddressHeader the PROXY protocol header, if any, that the port expects before a
 *     client's data
 * @param virtual for a program, the VIPs of the instances that track it; otherwise empty
 */
public record CheckTarget(
    InetAddress address,
    int port,
    @Nullable ForwardingMethod method,
    @Nullable InetAddress vip,
    ClientAddress clientAddressHeader,
    List<InetAddress> virtual) {
  public static CheckTarget ofProgram(InetAddress address, int port, List<InetAddress> virtual) {
    return new CheckTarget(address, port, null, null, ClientAddress.HIDDEN, virtual);
  }
}
