package io.ringdaemon.web.http;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;

/** The names in the certificates of a connection. TLS has verified the client's. */
final class CertificateNames {
  private static final Integer EMAIL = 1;
  private static final Integer DNS = 2;
  private static final Integer URI = 6;

  private CertificateNames() {}

  /**
   * Common name, full subject, then alternative names; empty without TLS or a client certificate.
   */
  static List<String> of(ChannelPipeline pipeline) {
    SslHandler tls = pipeline.get(SslHandler.class);
    if (tls == null) {
      return List.of();
    }
    try {
      return tls.engine().getSession().getPeerCertificates()[0]
              instanceof X509Certificate certificate
          ? names(certificate)
          : List.of();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return List.of();
    }
  }

  /** The same of the certificate that this server has shown. */
  static List<String> ofServer(ChannelPipeline pipeline) {
    SslHandler tls = pipeline.get(SslHandler.class);
    Certificate[] shown = tls == null ? null : tls.engine().getSession().getLocalCertificates();
    return shown != null && shown[0] instanceof X509Certificate own ? names(own) : List.of();
  }

  private static List<String> names(X509Certificate certificate) {
    List<String> names = new ArrayList<>();
    String subject = certificate.getSubjectX500Principal().getName();
    try {
      for (Rdn part : new LdapName(subject).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          names.add(String.valueOf(part.getValue()));
        }
      }
      names.add(subject);
      Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
      for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
        if (EMAIL.equals(alternative.get(0))
            || DNS.equals(alternative.get(0))
            || URI.equals(alternative.get(0))) {
          names.add(String.valueOf(alternative.get(1)));
        }
      }
    } catch (InvalidNameException | CertificateParsingException malformed) {
      return names; // without those that can't be read
    }
    return names;
  }
}
