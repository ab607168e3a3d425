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
 * A pod of a {@link KubernetesCluster}, for which the lab plays kubelet. On port 8080 it answers
 * HTTP as a {@link WebServer} does, and UDP with its name. The client that it names is that of a
 * PROXY header of version 1, if one comes.
 */
public final class KubernetesPod {
  static final int PORT = 8080;
  private static final String PODS = "/api/v1/namespaces/default/pods";
  private static final long DRIP_NANOS = 100_000_000;

  private final KubernetesApi api;
  private final Host host;
  private final ServerSocket listener;
  private final DatagramSocket datagrams;

  KubernetesPod(KubernetesApi api, Host host, String node, String app, String ipv4, String ipv6) {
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
    var _ = Thread.ofPlatform().daemon().name("pod-udp").start(this::answerDatagrams);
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

  Host host() {
    return host;
  }

  /** Deletes it: it is terminating, and goes on serving. */
  public void terminate() {
    api.delete(PODS + "/" + name());
  }

  /** Ends it, as after its grace period. */
  public void remove() {
    api.delete(PODS + "/" + name() + "?gracePeriodSeconds=0");
    crash();
  }

  /** Stops serving, and tells nobody. */
  void crash() {
    LabSockets.close(listener);
    datagrams.close();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        var _ = Thread.startVirtualThread(() -> answer(client));
      }
    } catch (IOException _) {
      // The pod has ended.
    }
  }

  private void answer(Socket socket) {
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
      // The client has gone.
    }
  }

  private void answerDatagrams() {
    byte[] name = name().getBytes(StandardCharsets.UTF_8);
    try {
      while (true) {
        var packet = new DatagramPacket(new byte[256], 256);
        datagrams.receive(packet);
        datagrams.send(new DatagramPacket(name, name.length, packet.getSocketAddress()));
      }
    } catch (IOException _) {
      // The pod has ended.
    }
  }
}
