import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Connections through the virtual address, for packaging/trial/run. */
class Traffic {
  private static final InetSocketAddress VIP = new InetSocketAddress("10.77.0.100", 80);

  /** {@code serve}: answers each byte with itself. {@code hold N SECONDS}: says how many broke. */
  public static void main(String[] args) throws Exception {
    if (args[0].equals("serve")) {
      try (var server = new ServerSocket(80)) {
        while (true) {
          Socket client = server.accept();
          Thread.ofVirtual().start(() -> echo(client));
        }
      }
    }
    if (args[0].equals("grow")) {
      grow(Path.of(args[1]));
      return;
    }
    List<Socket> held = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(args[1]); i++) {
      var socket = new Socket();
      socket.connect(VIP, 5_000);
      socket.setSoTimeout(15_000);
      held.add(socket);
    }
    System.out.println("holding " + held.size());
    int lost = 0;
    long end = System.nanoTime() + Long.parseLong(args[2]) * 1_000_000_000L;
    while (System.nanoTime() < end) {
      for (Socket socket : List.copyOf(held)) {
        try {
          socket.getOutputStream().write('x');
          if (socket.getInputStream().read() != 'x') {
            throw new IOException("closed");
          }
        } catch (IOException e) {
          held.remove(socket);
          lost++;
        }
      }
      Thread.sleep(100);
    }
    System.out.println("lost " + lost);
    System.exit(lost == 0 ? 0 : 1);
  }

  /** {@code grow FILE}: opens and holds ever more connections, until the file exists. */
  private static void grow(Path enough) throws InterruptedException {
    var lost = new AtomicInteger();
    List<Thread> clients = new ArrayList<>();
    while (!Files.exists(enough)) {
      clients.add(Thread.ofVirtual().start(() -> lost.addAndGet(lasts(enough) ? 0 : 1)));
      if (clients.size() == 30) {
        System.out.println("holding 30");
      }
      Thread.sleep(50);
    }
    for (Thread client : clients) {
      client.join();
    }
    System.out.println("lost " + lost + " of " + clients.size());
  }

  private static boolean lasts(Path enough) {
    try (var socket = new Socket()) {
      socket.connect(VIP, 5_000);
      socket.setSoTimeout(15_000);
      do {
        socket.getOutputStream().write('x');
        if (socket.getInputStream().read() != 'x') {
          return false;
        }
        Thread.sleep(2_000);
      } while (!Files.exists(enough));
      return true;
    } catch (IOException | InterruptedException e) {
      return false;
    }
  }

  private static void echo(Socket client) {
    try (client) {
      client.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // It went away.
    }
  }
}
