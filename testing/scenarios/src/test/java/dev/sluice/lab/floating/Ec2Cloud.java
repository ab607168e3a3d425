package dev.sluice.lab.floating;

import dev.sluice.lab.LabHost;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * EC2's metadata service with an instance role, and its secondary private addresses: moto leaves a
 * reassigned address on both interfaces. Server N has the interface eni-N.
 */
final class Ec2Cloud extends Cloud {
  private static final String MAC = "02:00:00:00:00:01";

  /** Of a further interface, eni-7. */
  static final String SECOND_MAC = "02:00:00:00:00:07";

  private static final String SECOND = "network/interfaces/macs/" + SECOND_MAC + "/";

  volatile String primarySubnet = "203.0.113.0/24";

  /** The private address that an Elastic IP of eni-1 leads to, which moto does not keep. */
  private volatile String leadsTo = "10.95.0.1";

  Ec2Cloud(LabHost router) {
    super(router);
  }

  @Override
  Reply answer(Request request) {
    return request.path().startsWith("/latest/") ? metadata(request) : api(request);
  }

  private Reply metadata(Request request) {
    boolean opensSession = request.path().equals("/latest/api/token");
    if (opensSession ? !request.method().equals("PUT") : !request.session().equals("session")) {
      return new Reply(opensSession ? 405 : 401, "IMDSv2 is required");
    }
    String text =
        switch (request
            .path()
            .replace("/latest/meta-data/", "")
            .replace("network/interfaces/macs/" + MAC + "/", "")) {
          case "/latest/api/token" -> "session";
          case "mac" -> MAC;
          case "network/interfaces/macs/" -> SECOND_MAC + "/\n" + MAC + "/";
          case "subnet-ipv4-cidr-block" -> primarySubnet;
          case SECOND + "subnet-ipv4-cidr-block" -> "203.0.113.0/24";
          case SECOND + "interface-id" -> "eni-7";
          case SECOND + "local-ipv4s" -> holder() == 7 ? ADDRESS : "203.0.113.7";
          case "interface-id" -> "eni-" + request.server();
          case "local-ipv4s" ->
              "10.95.0." + request.server() + (holder() == request.server() ? "\n" + ADDRESS : "");
          case "placement/region" -> "eu-central-1";
          case "iam/security-credentials/" -> "director";
          case "iam/security-credentials/director" ->
              "{\"Code\":\"Success\",\"AccessKeyId\":\"ROLEKEY\",\"SecretAccessKey\":\"%s\",\"Token\":\"role-session\",\"Expiration\":\"%s\"}"
                  .formatted(token, Instant.now().plusSeconds(3600));
          default -> "";
        };
    return text.isEmpty() ? new Reply(404, "not found") : new Reply(200, text);
  }

  private Reply api(Request request) {
    Map<String, String> form =
        Stream.of(request.body().split("&"))
            .map(pair -> pair.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    if (!request.authorization().contains("/eu-central-1/ec2/aws4_request")) {
      return error(
          401, "AuthFailure", "AWS was not able to validate the provided access credentials");
    }
    if (!admits()) {
      return error(503, "RequestLimitExceeded", "Request limit exceeded.");
    }
    if (form.get("Action").equals("DescribeAddresses")) {
      return new Reply(
          200,
          "<R><addressesSet><item><publicIp>203.0.113.10</publicIp><allocationId>eipalloc-1</allocationId><networkInterfaceId>eni-1</networkInterfaceId><privateIpAddress>%s</privateIpAddress></item></addressesSet></R>"
              .formatted(leadsTo));
    }
    if (form.get("Action").equals("AssociateAddress")) {
      leadsTo = form.getOrDefault("PrivateIpAddress", "10.95.0.1");
      return new Reply(200, "<R><return>true</return></R>");
    }
    if (form.get("Action").equals("DescribeNetworkInterfaces")) {
      boolean filtered =
          "subnet-1".equals(form.get("Filter.1.Value.1"))
              && ADDRESS.equals(form.get("Filter.2.Value.1"));
      String id = filtered ? "eni-" + holder() : form.get("NetworkInterfaceId.1");
      String item =
          filtered && holder() == 0
              ? ""
              : "<item><networkInterfaceId>"
                  + id
                  + "</networkInterfaceId><subnetId>subnet-1</subnetId><privateIpAddressesSet><item><privateIpAddress>"
                  + ADDRESS
                  + "</privateIpAddress></item></privateIpAddressesSet></item>";
      return new Reply(200, "<R><networkInterfaceSet>" + item + "</networkInterfaceSet></R>");
    }
    if (!ADDRESS.equals(form.get("PrivateIpAddress.1"))
        || (holder() != 0 && !"true".equals(form.get("AllowReassignment")))) {
      return error(400, "InvalidParameterValue", "The address is assigned to another interface");
    }
    int _ = begin(() -> assign(Long.parseLong(form.get("NetworkInterfaceId").substring(4))));
    return new Reply(200, "<R><return>true</return></R>");
  }

  private static Reply error(int status, String code, String message) {
    return new Reply(
        status,
        "<Response><Errors><Error><Code>%s</Code><Message>%s</Message></Error></Errors></Response>"
            .formatted(code, message));
  }
}
