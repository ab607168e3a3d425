package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A real name server for example.com, and a client's resolver that keeps to the TTL. */
final class Gdnsd {
  private static final String ADDRESS = "203.0.113.53";

  private final LabHost client;
  private String cached = "";
  private long expires = System.nanoTime();

  /** Starts it in the client's network. */
  Gdnsd(TwoSiteNetwork sites, String configuration, String record) throws IOException {
    client = sites.client();
    LabHost host = sites.joinOutside("ns", ADDRESS);
    Path folder = host.lab().folder("gdnsd");
    Files.writeString(
        folder.resolve("config"),
        "options => { listen => %s, run_dir => %s/run, state_dir => %s/state }\n%s"
            .formatted(ADDRESS, folder, folder, configuration));
    Files.writeString(
        Files.createDirectory(folder.resolve("zones")).resolve("example.com"),
        """
        @ 3600 SOA ns hostmaster 1 7200 1800 259200 900
        @ 3600 NS ns
        ns 3600 A %s
        %s
        """
            .formatted(ADDRESS, record));
    host.start("gdnsd", List.of("gdnsd", "-c", folder.toString(), "start"))
        .awaitLog("DNS listeners started", Lab.AWAIT_TIMEOUT);
  }

  /** The address that it gives out now. */
  String answer(String name) {
    return ask(name)[4];
  }

  /** The address of the last answer, until its TTL is over. */
  synchronized String resolve(String name) {
    if (System.nanoTime() - expires >= 0) {
      String[] record = ask(name);
      expires = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(record[1]));
      cached = record[4];
    }
    return cached;
  }

  private String[] ask(String name) {
    return client.exec("dig", "+noall", "+answer", "@" + ADDRESS, name).strip().split("\\s+", -1);
  }
}
