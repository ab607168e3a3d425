package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.ProbedService.Host;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Generates a small rule set from a seed. Its values hit or just miss the service's packets. */
final class RuleSetGenerator {
  /**
   * Each line has a symbol, the conditions under which the line applies, and alternatives. A
   * condition lists tags, of which one must be set, or after "!" none. The tag "rare" marks all
   * that goes beyond filtering by common matches. Neighbors are named in pairs, because sluice
   * takes a single admitted neighbor for the other director.
   */
  private static final String GRAMMAR =
      """
      host = <VIP> ; <VIP> ; <DIRECTOR> ; <GATEWAY> ; <REMOTE>
      address = <host> ; <host> ; <host> ; <NEIGHBOR>/<pair> ; <SERVER>/<pair> ; <network>
      pair ip = 31
      pair ip6 = 127
      network ip = 192.0.2.0/24 ; 10.0.0.0/24 ; 203.0.113.0/24 ; 127.0.0.0/8 ; 224.0.0.0/4
      network ip6 = 2001:db8:1::/64 ; 2001:db8:2::/64 ; 2001:db8:7::/48 ; fe80::/10 ; ff00::/8
      port = <PORT> ; <PORT> ; <SERVER_PORT> ; 22 ; 81 ; 442
      ports = <port> ; <port> ; <port> ; 22<to>80 ; 81<to>442 ; 443<to>8080
      to nft = -
      to ipt = :
      device = wan ; wan ; lan ; lan ; lo ; eth0
      not = ; ; ; ; <negation>
      negation nft = !=
      negation ipt = !
      mark = 1 ; 1 ; 2 ; 3 ; 0
      state = new ; established ; established,related ; invalid ; untracked ; new,untracked
      type = local ; unicast ; broadcast ; multicast
      target = <VIP> ; <DIRECTOR> ; <INSIDER>
      endpoint ip = <target> ; <target>:<port>
      endpoint ip6 = <target> ; [<target>]:<port>

      source nft = <IP> saddr <not> <address> ; <IP> saddr <not> { <address>, <address> }
      source nft = <IP> saddr <not> @hosts ; <IP> saddr . <L4> dport <not> { <host> . <port>, <REMOTE> . 22 }
      source ipt = <not> -s <address> ; <not> -s <address> ; -m iprange <not> --src-range <VIP>-<DIRECTOR>
      destination nft = <IP> daddr <not> <address> ; <IP> daddr <not> <address> ; <IP> daddr <not> @hosts
      destination nft = <IP> daddr . <L4> dport <not> @pairs
      destination ipt = <not> -d <address> ; <not> -d <address> ; -m iprange <not> --dst-range <VIP>-<DIRECTOR>
      service nft = <L4> dport <not> <ports> ; <L4> dport <not> <ports> ; <L4> dport <not> { <ports>, <port> }
      service nft = <L4> dport <not> @ports ; <L4> sport <not> <ports> ; <L4> dport > <port> ; th dport <port>
      service nft = meta l4proto <not> <L4> ; meta l4proto <not> { tcp, udp }
      service nft ip = ip protocol <not> <L4>
      service nft ip6 = ip6 nexthdr <not> <L4>
      service ipt = -m <L4> <not> --dport <ports> ; -m <L4> <not> --dport <ports> ; -m <L4> <not> --sport <ports>
      service ipt = -m multiport <not> --dports <ports>,<port> ; -m multiport <not> --ports <port>,<port> ; -m <L4>
      interface nft = iifname <not> <device> ; oifname <not> <device> ; iif <not> <device> ; oif <not> <device>
      interface nft = iifname <not> "w*" ; oifname <not> { <device>, lo }
      interface ipt !output,postrouting = <not> -i <device> ; <not> -i <device> ; <not> -i w+
      interface ipt !prerouting,input = <not> -o <device> ; <not> -o <device> ; <not> -o l+
      connection nft !ingress,egress = ct state <state> ; ct state <state> ; ct state <not> { <state> } ; ct state != <state>
      connection nft tcp = tcp flags <not> syn ; tcp flags & (syn|ack) <not> syn ; tcp flags & (fin|syn) == fin|syn ; tcp flags rst
      connection ipt = -m conntrack <not> --ctstate <state> ; -m state <not> --state <state>
      connection ipt tcp = -m tcp <not> --syn ; -m tcp <not> --tcp-flags <flags>
      flags = SYN,FIN SYN,FIN ; ALL NONE ; RST RST ; SYN,ACK ACK
      other nft rare = meta mark <not> <mark> ; meta mark <not> <mark> ; meta mark & <mark> <not> 1 ; meta mark > <mark>
      other nft rare = meta length <not> 0-45 ; <ttl> <not> 60 ; <IP> dscp <not> af11 ; limit rate 2/hour ; limit rate over 2/hour
      other nft rare = meta pkttype <not> host ; meta protocol <not> <IP> ; numgen inc mod 2 0
      other nft rare ip = ip frag-off & 0x1fff <not> 0 ; ip frag-off & 0x4000 <not> 0
      other nft rare !ingress,egress = ct mark <not> <mark> ; ct status <status> ; ct status & <status> == 0 ; ct direction reply
      other nft rare !ingress,egress = fib daddr type <not> <type> ; fib saddr type <not> <type> ; ct original <IP> daddr <address>
      other nft rare prerouting = fib saddr . iif oif missing ; fib saddr oif exists ; fib daddr . iif type <not> <type>
      other nft rare prerouting = fib saddr . iif oif <not> <device> ; fib saddr . iif oifname <not> <device>
      status = dnat ; snat ; confirmed ; assured ; seen-reply
      ttl ip = ip ttl
      ttl ip6 = ip6 hoplimit
      other ipt rare = -m mark <not> --mark <mark> ; -m mark <not> --mark <mark> ; -m mark <not> --mark <mark>/<mark>
      other ipt rare = -m connmark <not> --mark <mark> ; -m length <not> --length 0:45 ; -m limit --limit 2/hour
      other ipt rare = -m addrtype <not> --dst-type <route> ; -m addrtype <not> --src-type <route> ; -m pkttype <not> --pkt-type unicast
      other ipt rare = -m conntrack <not> --ctstate DNAT ; -m conntrack <not> --ctstatus CONFIRMED ; -m comment --comment "-j DROP"
      other ipt rare ip = -m ttl --ttl-eq 60 ; <not> -f
      other ipt rare ip6 = -m hl --hl-eq 60 ; -m rt <not> --rt-type 0
      other ipt rare prerouting raw,mangle = -m rpfilter ; -m rpfilter --invert ; -m rpfilter --loose --invert
      route = LOCAL ; LOCAL ; UNICAST ; MULTICAST
      marked nft = meta mark <not> <mark>
      marked ipt = -m mark <not> --mark <mark>

      action nft = accept ; accept ; drop ; counter drop ; return ; log group 9 ; <L4> dport vmap { <port> : <verdict>, 23 : <verdict> }
      action nft !postrouting,ingress,egress = reject ; ct state vmap { established : <verdict>, invalid : drop }
      action nft !postrouting,ingress,egress tcp = reject with tcp reset
      action nft = iifname vmap { wan : <verdict>, lo : accept } ; <IP> daddr . <L4> dport vmap @verdicts
      action nft calls = jump <CALLED> ; jump <CALLED> ; jump <CALLED> ; goto <CALLED> ; goto <CALLED>
      action nft rare = <marking> ; <marking> ; <marking> ; <marking> <verdict> ; <mangling> ; <mangling>
      action nft rare !egress = notrack ; notrack
      action nft rare nat = <translation> ; <translation> ; <translation> ; <translation> ; <translation> ; <translation>
      verdict = accept ; accept ; drop ; continue ; return
      marking nft = meta mark set <mark> ; meta mark set <mark> ; meta mark set meta mark | <mark> ; meta mark set meta mark ^ 1
      marking nft = meta mark set <L4> dport map { <port> : 1 }
      marking nft !ingress,egress = ct mark set <mark> ; meta mark set ct mark
      mangling nft = <ttl> set 9 ; <IP> dscp set cs4 ; <L4> dport set <port> ; <IP> daddr set <target> ; <IP> saddr set <INSIDER>
      mangling nft tcp = tcp option maxseg size set 1200
      translation nft prerouting,output = dnat <IP> to <endpoint> ; dnat <IP> to <endpoint> ; redirect ; redirect to :<port> ; dnat to :<port>
      translation nft input,postrouting = snat <IP> to <GATEWAY>
      translation nft postrouting = masquerade ; masquerade
      action ipt = -j ACCEPT ; -j ACCEPT ; -j RETURN ; -j NFLOG --nflog-group 9 ;
      action ipt !nat = -j DROP ; -j DROP
      action ipt filter = -j REJECT
      action ipt calls = -j <CALLED> ; -j <CALLED> ; -g <CALLED>
      action ipt rare = <marking> ; <marking>
      action ipt rare raw = -j NOTRACK ; -j CT --notrack ; -j CT --zone 0
      action ipt rare mangle = <marking> ; <mangling> ; <mangling>
      action ipt rare nat = <translation> ; <translation> ; <translation> ; <translation>
      marking ipt = -j MARK --set-mark <mark> ; -j MARK --set-mark <mark> ; -j MARK --or-mark <mark> ; -j MARK --xor-mark 1
      marking ipt = -j CONNMARK --set-mark <mark> ; -j CONNMARK --restore-mark
      mangling ipt = -j DSCP --set-dscp 32 ; -j TOS --set-tos 16
      mangling ipt ip = -j TTL --ttl-set 9
      mangling ipt ip6 = -j HL --hl-set 9
      mangling ipt tcp = -m tcp --tcp-flags SYN SYN -j TCPMSS --set-mss 1200
      translation ipt prerouting,output = -j DNAT --to-destination <endpoint> ; -j DNAT --to-destination :<port>
      translation ipt prerouting,output = -j REDIRECT ; -j REDIRECT --to-ports <port> ; -j NETMAP --to <target>
      translation ipt input,postrouting = -j SNAT --to-source <GATEWAY>
      translation ipt postrouting = -j MASQUERADE ; -j MASQUERADE

      hostsSet = set hosts { type <TYPE>\\n flags interval\\n auto-merge\\n elements = { <address>, <address> }\\n }
      portsSet = set ports { type inet_service\\n elements = { <port>, <port> }\\n }
      pairsSet = set pairs { type <TYPE> . inet_service\\n elements = { <host> . <port>, <VIP> . 22 }\\n }
      verdictsSet = map verdicts { type <TYPE> . inet_service : verdict\\n elements = { <host> . <port> : <verdict> }\\n }
      priority nat = -150 ; -100 ; 0 ; 100
      priority !nat = -450 ; -300 ; -300 ; -150 ; 0 ; 0 ; 0 ; 10 ; 150
      """;

  private static final Pattern SYMBOL = Pattern.compile("<(\\w+)>");
  private static final List<String> MATCHES =
      List.of("source", "destination", "service", "service", "interface", "connection", "other");
  private static final List<Line> LINES =
      GRAMMAR.lines().filter(line -> !line.isEmpty()).map(Line::parse).toList();

  private final Random random;
  private final ProbedService service;
  private final boolean common;

  /** What is true of the place for which text is being generated. */
  private final Set<String> tags = new HashSet<>();

  private String called = "";
  private int chains;

  private record Line(String symbol, List<String> conditions, List<String> alternatives) {
    static Line parse(String line) {
      String[] sides = line.split(" =", 2);
      List<String> words = List.of(sides[0].split(" ", -1));
      return new Line(
          words.getFirst(),
          words.subList(1, words.size()),
          Stream.of(sides[1].split(";", -1)).map(String::strip).toList());
    }

    boolean applies(Set<String> tags) {
      return conditions.stream()
          .allMatch(condition ->
              condition.startsWith("!")
                  == Collections.disjoint(
                      tags, List.of(condition.replace("!", "").split(",", -1))));
    }
  }

  private RuleSetGenerator(long seed) {
    // The first numbers of Random hardly differ between neighboring seeds.
    random = new Random(new SplittableRandom(seed).nextLong());
    service = new ProbedService(chance(35), chance(70), chance(60), chance(65), false);
    common = chance(35);
  }

  static RuleSet generate(long seed) {
    var generator = new RuleSetGenerator(seed);
    boolean nft = generator.chance(60);
    var iptables = new LinkedHashMap<String, String>();
    if (!nft || generator.chance(15)) {
      String kind = generator.pick("nft", "legacy");
      boolean ipv6 = generator.service.ipv6() ^ generator.chance(5);
      String command = (ipv6 ? "ip6" : "ip") + "tables-" + kind + "-restore";
      iptables.put(command, generator.iptables(ipv6));
    }
    return new RuleSet(
        seed, generator.service, generator.common, nft ? generator.nft() : "", iptables);
  }

  private String nft() {
    var text = new StringBuilder();
    for (int table = chance(25) ? 2 : 1; table > 0; table--) {
      String ip = service.ipv6() ^ chance(7) ? "ip6" : "ip";
      String family = pick(ip, ip, "inet", "inet", "inet", "netdev");
      var body = new StringBuilder();
      for (int i = 1 + random.nextInt(family.equals("netdev") ? 2 : 3); i > 0; i--) {
        body.append(nftChain(family, ip));
      }
      text.append("table %s t%d {\n".formatted(family, table));
      for (String set : List.of("hosts", "ports", "pairs", "verdicts")) {
        if (body.indexOf("@" + set) >= 0) {
          text.append(expand(set + "Set").replace("\\n", ";")).append('\n');
        }
      }
      text.append(body).append("}\n");
    }
    return text.toString();
  }

  private String nftChain(String family, String ip) {
    String hook =
        family.equals("netdev")
            ? pick("ingress", "egress")
            : family.equals("inet") && chance(8)
                ? "ingress"
                : pick("prerouting", "input", "input", "forward", "output", "postrouting");
    String type = hook.equals("output") && chance(30) ? "route" : "filter";
    type = !common && !hook.matches("forward|.*gress") && chance(30) ? "nat" : type;
    place("nft", ip, hook, type);
    String base =
        "type %s hook %s %s priority %s; policy %s;\n"
            .formatted(
                type,
                hook,
                hook.endsWith("gress") ? "device " + pick("wan", "lan") : "",
                expand("priority"),
                !type.equals("nat") && chance(7) ? "drop" : "accept");
    var text = new StringBuilder();
    Map<String, List<String>> all = chainWithCalls("c" + ++chains, 2);
    int left = all.size();
    for (Map.Entry<String, List<String>> chain : all.entrySet()) {
      String rules = String.join("\n", chain.getValue());
      text.append(
          "chain %s {\n%s%s\n}\n".formatted(chain.getKey(), --left == 0 ? base : "", rules));
    }
    return text.toString();
  }

  private String iptables(boolean ipv6) {
    var text = new StringBuilder();
    for (String table : some(3, "filter", "filter", "mangle", "raw", common ? "filter" : "nat")) {
      List<String> hooks =
          switch (table) {
            case "raw" -> some(2, "prerouting", "output");
            case "nat" -> some(2, "prerouting", "input", "output", "postrouting", "postrouting");
            case "filter" -> some(2, "input", "input", "forward", "output");
            default -> some(2, "prerouting", "input", "forward", "output", "postrouting");
          };
      var rules = new StringBuilder();
      text.append("*").append(table).append('\n');
      for (String hook : hooks) {
        place("ipt", ipv6 ? "ip6" : "ip", hook, table);
        String base = hook.toUpperCase(Locale.ROOT);
        String policy = !table.equals("nat") && chance(7) ? "DROP" : "ACCEPT";
        chainWithCalls(base, 2)
            .forEach((name, lines) -> {
              text.append(":%s %s [0:0]\n".formatted(name, name.equals(base) ? policy : "-"));
              lines.forEach(line -> rules.append("-A %s %s\n".formatted(name, line)));
            });
      }
      text.append(rules).append("COMMIT\n");
    }
    return text.toString();
  }

  private void place(String... names) {
    tags.clear();
    tags.addAll(List.of(names));
    tags.add(common ? "common" : "rare");
  }

  /** Returns the rules of the chains that a chain calls, and last those of the chain itself. */
  private Map<String, List<String>> chainWithCalls(String name, int depth) {
    var all = new LinkedHashMap<String, List<String>>();
    var rules = new ArrayList<String>();
    for (int i = chance(55) ? 1 : 2 + random.nextInt(2); i > 0; i--) {
      String callee = "c" + ++chains;
      called = callee;
      tags.removeAll(Set.of("tcp", "udp", "calls"));
      tags.add(service.tcp() ^ chance(15) ? "tcp" : "udp");
      tags.add(depth > 0 ? "calls" : "leaf");
      rules.add(rule());
      if (rules.getLast().endsWith(" " + callee)) {
        all.putAll(chainWithCalls(callee, depth - 1));
      }
    }
    all.put(name, rules);
    return all;
  }

  private String rule() {
    var parts = new ArrayList<String>();
    (chance(12) ? List.<String>of() : some(3, MATCHES.toArray(String[]::new)))
        .forEach(match -> parts.add(expand(match)));
    if (!common && chance(20)) {
      parts.add(expand("marked"));
    }
    parts.add(expand("action"));
    String rule = String.join(" ", parts);
    // Ports need a protocol.
    if (tags.contains("ipt") && rule.matches(".*(tcp|udp|ports|--to-destination).*")) {
      rule = "-p " + expand("L4") + " " + rule;
    } else if (rule.matches(".*(dnat|redirect).*:\\d+")) {
      rule = "meta l4proto " + expand("L4") + " " + rule;
    }
    return rule.replaceAll(" +", " ").strip();
  }

  private String expand(String symbol) {
    boolean ipv6 = tags.contains("ip6");
    return switch (symbol) {
      case "IP" -> ipv6 ? "ip6" : "ip";
      case "TYPE" -> ipv6 ? "ipv6_addr" : "ipv4_addr";
      case "L4" -> tags.contains("tcp") ? "tcp" : "udp";
      case "PORT" -> String.valueOf(service.vip().getPort());
      case "SERVER_PORT" -> String.valueOf(service.server().getPort());
      case "CALLED" -> called;
      case String host when Character.isUpperCase(host.charAt(0)) -> Host.valueOf(host).text(ipv6);
      default -> {
        String[] alternatives =
            LINES.stream()
                .filter(line -> line.symbol.equals(symbol) && line.applies(tags))
                .flatMap(line -> line.alternatives.stream())
                .toArray(String[]::new);
        yield SYMBOL
            .matcher(alternatives.length == 0 ? "" : pick(alternatives))
            .replaceAll(inner -> Matcher.quoteReplacement(expand(inner.group(1))));
      }
    };
  }

  /** Returns at least one of the choices, and at most so many different ones. */
  private List<String> some(int most, String... choices) {
    Collections.shuffle(Arrays.asList(choices), random);
    return Stream.of(choices).limit(1L + random.nextInt(most)).distinct().toList();
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }
}
