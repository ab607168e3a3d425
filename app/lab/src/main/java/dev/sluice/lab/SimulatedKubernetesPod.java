package dev.sluice.lab;

import dev.sluice.linux.Addresses;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.locks.LockSupport;

/**
 * A pod of a {@link LabKubernetesCluster}. The lab has no kubelet, so this class registers the pod
 * as ready with the API server, and serves its traffic from threads of this JVM.
 *
 * <p>On port 8080, the pod responds to HTTP like a {@link LabWebServer}, and to UDP with its name.
 * If a connection begins with a PROXY protocol version 1 header, the response names the client from
 * that header.
 */
public final class SimulatedKubernetesPod {
  static final int PORT = 8080;
  private static final String PODS = "/api/v1/namespaces/default/pods";
  private static final long DRIP_NANOS = 100_000_000;

  private final KubernetesAdminClient api;
  private final LabHost host;
  private final ServerSocket listener;
  private final DatagramSocket datagrams;

  SimulatedKubernetesPod(
      KubernetesAdminClient api, LabHost host, String node, String app, String ipv4, String ipv6) {
    this.api = api;
    this.host = host;
    try {
      listener = LabSockets.open(host, () -> new ServerSocket(PORT, 1024));
      datagrams = LabSockets.open(host, () -> new DatagramSocket(PORT));
    } catch (IOException e) {
      throw new LabException("pod " + host + " cannot listen: " + e.getMessage());
    }
    host.lab().onClose("the sockets of pod " + host, this::crash);
    var _ = Thread.ofPlatform().daemon().name("pod-tcp").start(this::accept);
    var _ = Thread.ofPlatform().daemon().name("pod-udp").start(this::serveDatagrams);
    api.create(
        PODS,
        "{'metadata':{'name':'%s','labels':{'app':'%s'}},'spec':{'nodeName':'%s','containers':[{'name':'c','image':'none'}]}}"
            .formatted(name(), app, node));
    api.patch(
        PODS + "/" + name() + "/status",
        ("{'status':{'phase':'Running','podIP':'%s','podIPs':[{'ip':'%s'},{'ip':'%s'}],"
                + "'conditions':[{'type':'Ready','status':'True'}]}}")
            .formatted(ipv4, ipv4, ipv6));
  }

  public String name() {
    return host.name();
  }

  LabHost host() {
    return host;
  }

  /** Begins a graceful deletion. The pod is then terminating, but continues to serve. */
  public void terminate() {
    api.delete(PODS + "/" + name());
  }

  /** Deletes the pod and stops serving, as at the end of its grace period. */
  public void remove() {
    api.delete(PODS + "/" + name() + "?gracePeriodSeconds=0");
    crash();
  }

  /** Stops serving without notifying the API server. */
  void crash() {
    LabSockets.close(listener);
    datagrams.close();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        var _ = Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException _) {
      // The listener was closed, because the pod has ended.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      InputStream in = new BufferedInputStream(socket.getInputStream());
      String client = Addresses.text(socket.getInetAddress());
      boolean drips = false;
      for (String line = LabSockets.line(in);
          line != null && !line.isEmpty();
          line = LabSockets.line(in)) {
        client = line.startsWith("PROXY ") ? "proxied:" + line.split(" ", -1)[2] : client;
        drips |= line.startsWith("GET /drip/");
      }
      OutputStream out = socket.getOutputStream();
      out.write(
          "HTTP/1.1 200 OK\r\n\r\n%s %s\n"
              .formatted(name(), client)
              .getBytes(StandardCharsets.UTF_8));
      while (drips && !listener.isClosed()) {
        LockSupport.parkNanos(DRIP_NANOS);
        out.write((name() + "\n").getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException _) {
      // The client has closed the connection.
    }
  }

  private void serveDatagrams() {
    byte[] name = name().getBytes(StandardCharsets.UTF_8);
    try {
      while (true) {
        var packet = new DatagramPacket(new byte[256], 256);
        datagrams.receive(packet);
        datagrams.send(new DatagramPacket(name, name.length, packet.getSocketAddress()));
      }
    } catch (IOException _) {
      // The socket was closed, because the pod has ended.
    }
  }
}
