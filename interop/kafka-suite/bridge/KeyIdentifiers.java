package ottla;

import java.io.IOException;
import java.util.Set;
import java.util.UUID;
import org.bouncycastle.asn1.x509.*;
import org.bouncycastle.cert.X509v3CertificateBuilder;

/**
 * The fixtures give all brokers self-signed certificates with the same subject. Java tries every trusted certificate
 * with that subject, but OpenSSL tries only one, unless key identifiers tell them apart. That is a real limitation of
 * Ottla, so one test keeps the original certificates and fails. In the others it would hide what they test.
 */
public final class KeyIdentifiers {
    private static final Runner.Job UNCHANGED = new Runner.Job("kafka.api.SslConsumerTest", Set.of("testCoordinatorFailover"));

    /** Called by a patch. */
    public static void addTo(X509v3CertificateBuilder selfSigned) throws IOException {
        if (Runner.currentJob.equals(UNCHANGED)) return;
        byte[] id = UUID.randomUUID().toString().getBytes();
        selfSigned.addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(id));
        selfSigned.addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(id));
    }
}
