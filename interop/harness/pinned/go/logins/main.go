// franz-go for authentication.test.ts. security/authentication/clients.ts describes the input and the output.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type attempt struct {
	Bootstrap, Topic, Ca, Certificate, Mechanism, Username, Password, Token string
	IsDelegationToken                                                       bool
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func optionsOf(a attempt) []kgo.Opt {
	secure := &tls.Config{RootCAs: x509.NewCertPool()}
	secure.RootCAs.AppendCertsFromPEM(must(os.ReadFile(a.Ca)))
	if a.Certificate != "" {
		secure.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(a.Certificate, a.Certificate))}
	}
	options := []kgo.Opt{kgo.SeedBrokers(a.Bootstrap), kgo.DialTLSConfig(secure)}
	user := scram.Auth{User: a.Username, Pass: a.Password, IsToken: a.IsDelegationToken}
	switch a.Mechanism {
	case "PLAIN":
		return append(options, kgo.SASL(plain.Auth{User: a.Username, Pass: a.Password}.AsMechanism()))
	case "SCRAM-SHA-256":
		return append(options, kgo.SASL(user.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		return append(options, kgo.SASL(user.AsSha512Mechanism()))
	case "OAUTHBEARER":
		return append(options, kgo.SASL(oauth.Auth{Token: a.Token}.AsMechanism()))
	}
	return options
}

func outcomeOf(a attempt) string {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	client := must(kgo.NewClient(optionsOf(a)...))
	defer client.Close()
	if err := client.Ping(ctx); err != nil {
		return err.Error()
	}
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: a.Topic, Value: []byte("hello")}).FirstErr(); err != nil {
		return err.Error()
	}
	client.AddConsumeTopics(a.Topic)
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err.Error()
		}
		for _, record := range fetches.Records() {
			return "read " + string(record.Value)
		}
	}
}

func main() {
	var attempts []attempt
	if err := json.NewDecoder(os.Stdin).Decode(&attempts); err != nil {
		log.Fatal(err)
	}
	for _, a := range attempts {
		fmt.Println(outcomeOf(a))
	}
}
