package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;

/**
 * The parts of a DNS response that name servers. {@link DnsServerResolver} parses each response
 * into this record, which does no I/O.
 *
 * @param code the RCODE
 * @param records the records of the queried name and type, after following any CNAME records
 * @param additional the response's additional section
 * @param mayBeTruncated whether the response is as large as a response can be, so that records may
 *     be missing although the TC bit is clear
 * @param alias the end of the CNAME chain, or null if the queried name is not an alias
 */
record DnsResponse(
    int code,
    List<Record> records,
    List<Record> additional,
    boolean mayBeTruncated,
    @Nullable Name alias) {
  /**
   * The size from which a response may have been truncated silently. Consul cuts a response to fit
   * into 64 KB, and to 1,024 SRV records, and sets the TC bit only with {@code enable_truncate}
   * (trimTCPResponse in its agent/dns.go). One record with its additional records is smaller than
   * the 1 KB between this size and 64 KB.
   */
  private static final int NEAR_LIMIT_BYTES = 63 * 1024;

  private static final int CONSUL_SRV_RECORDS = 1024;

  /**
   * Thrown if the response has the TC bit, which means that the records do not fit into one
   * message.
   */
  static final class TruncatedException extends ProtocolException {
    private static final long serialVersionUID = 1;

    TruncatedException() {
      super("it sent only a part of the records");
    }
  }

  /**
   * Parses the response to a query.
   *
   * @throws ProtocolException if the message is not the response to this query, or is truncated or
   *     malformed
   */
  static DnsResponse parse(byte[] bytes, Message query) throws ProtocolException {
    Message message;
    try {
      message = new Message(bytes);
    } catch (IOException | RuntimeException _) {
      throw new ProtocolException("its answer is malformed");
    }
    var header = message.getHeader();
    if (header.getID() != query.getHeader().getID() || !header.getFlag(Flags.QR)) {
      throw new ProtocolException("it sent no answer to the question");
    }
    if (header.getFlag(Flags.TC)) {
      throw new TruncatedException();
    }
    List<Record> answers = message.getSection(Section.ANSWER);
    SequencedSet<Name> names = aliases(query.getQuestion().getName(), answers);
    List<Record> records =
        answers.stream()
            .filter(r -> r.getDClass() == DClass.IN && names.contains(r.getName()))
            .filter(r -> r.getType() == query.getQuestion().getType())
            .toList();
    boolean mayBeTruncated =
        bytes.length >= NEAR_LIMIT_BYTES
            || (records.size() == CONSUL_SRV_RECORDS && records.getFirst() instanceof SRVRecord);
    return new DnsResponse(
        message.getRcode(),
        records,
        message.getSection(Section.ADDITIONAL),
        mayBeTruncated,
        names.size() > 1 ? names.getLast() : null);
  }

  /** Returns the queried name and its CNAME chain, in whatever order the records arrive. */
  private static SequencedSet<Name> aliases(Name asked, List<Record> answers) {
    SequencedSet<Name> names = new LinkedHashSet<>(Set.of(asked));
    for (int known = 0; known < names.size(); ) {
      known = names.size();
      for (Record record : answers) {
        if (record instanceof CNAMERecord alias && names.contains(alias.getName())) {
          names.add(alias.getTarget());
        }
      }
    }
    return names;
  }

  /**
   * Returns the SRV records, except those with the target ".", which means that the service is not
   * available (RFC 2782).
   */
  List<SRVRecord> srvRecords() {
    List<SRVRecord> services = new ArrayList<>();
    for (Record record : records) {
      if (record instanceof SRVRecord service && !service.getTarget().equals(Name.root)) {
        services.add(service);
      }
    }
    return services;
  }

  /** Returns the addresses of the A and AAAA records in the list. */
  static List<InetAddress> addresses(List<Record> records) {
    List<InetAddress> addresses = new ArrayList<>();
    for (Record record : records) {
      if (record instanceof ARecord a) {
        addresses.add(Addresses.of(a.getAddress().getAddress()));
      } else if (record instanceof AAAARecord aaaa) {
        addresses.add(Addresses.of(aaaa.getAddress().getAddress()));
      }
    }
    return addresses;
  }
}
