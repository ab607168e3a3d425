package dev.sluice.bench.scale;

import java.util.List;
import java.util.Random;

/**
 * Generates services that differ in their number of servers, their settings, their checks and their
 * layout. A seed selects the file, so that a gain can be checked on a file that nobody has tuned
 * to. The first service is the same in every file, and no other service has its servers.
 *
 * @param checked whether most services have health checks
 */
record VariedServices(int services, long seed, boolean checked) {
  static final String VIP = "10.97.0.1";
  static final String SERVER = "10.96.0.201";

  private static final List<String> SCHEDULERS = List.of("rr", "wrr", "lc", "wlc");
  private static final List<String> INDENTS = List.of("  ", "    ", "\t");

  /** Direct routing needs neighbor entries, of which the kernel keeps only 1,024 by default. */
  private static final int NEAR_SERVERS = 200;

  private static final int FAR_SERVERS = 5_000;

  /** Returns the blocks, with this weight for {@link #SERVER}. */
  String text(int weight) {
    var random = new Random(seed);
    var text = new StringBuilder();
    text.append(
        """
        virtual_server %s 80 {
          lb_algo wrr
          lb_kind DR
          protocol TCP
          real_server %s 80 {
            weight %d
          }
          real_server 10.96.0.202 80 {
          }
        }
        """
            .formatted(VIP, SERVER, weight));
    for (int i = 1; i < services; i++) {
      text.append(service(i, random).replace("\t", INDENTS.get(random.nextInt(INDENTS.size()))));
    }
    return text.toString();
  }

  private String service(int number, Random random) {
    var text = new StringBuilder();
    if (random.nextInt(4) == 0) {
      text.append("\n# Team %d, ticket %d\n".formatted(random.nextInt(40), random.nextInt(99_999)));
    }
    boolean direct = random.nextBoolean();
    boolean udp = random.nextInt(10) == 0;
    int port = direct || random.nextBoolean() ? 80 : 1_024 + random.nextInt(9_000);
    text.append(
        "virtual_server 10.97.%d.%d %d {\n".formatted(number / 250, 1 + number % 250, port));
    text.append(random.nextInt(3) == 0 ? "\tname app" + number + "\n" : "");
    text.append("\tlb_algo ").append(SCHEDULERS.get(random.nextInt(SCHEDULERS.size())));
    text.append(direct ? "\n\tlb_kind DR\n" : "\n\tlb_kind NAT\n");
    text.append(udp ? "\tprotocol UDP\n" : "\tprotocol TCP\n").append("\tdelay_loop 20\n");
    text.append(random.nextInt(8) == 0 ? "\tpersistence_timeout 300\n" : "");
    String check =
        switch (random.nextInt(4)) {
          case 0 -> "";
          case 1 ->
              "\t\tHTTP_GET {\n\t\t\turl {\n\t\t\t\tpath /\n\t\t\t\tstatus_code 200\n\t\t\t}\n\t\t}\n";
          default -> "\t\tTCP_CHECK {\n\t\t\tconnect_timeout 3\n\t\t}\n";
        };
    int first = random.nextInt(FAR_SERVERS);
    for (int left = 2 + random.nextInt(17); left > 0; left--) {
      int server = (first + left) % (direct ? NEAR_SERVERS : FAR_SERVERS);
      int network = direct ? 0 : 128 + server / 250;
      text.append("\treal_server 10.96.").append(network).append('.').append(1 + server % 250);
      text.append(" 80 {\n")
          .append(server % 3 == 0 ? "\t\tname host" + network + "-" + server + "\n" : "");
      text.append(random.nextBoolean() ? "\t\tweight " + (1 + random.nextInt(100)) + "\n" : "");
      text.append(checked && !udp ? check : "").append("\t}\n");
    }
    return text.append("}\n").toString();
  }
}
