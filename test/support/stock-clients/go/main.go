// Writes numbered secrets with HashiCorp's client, without retries, until its standard input ends.
package main

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/vault/api"
)

func main() {
	config := api.DefaultConfig()
	config.MaxRetries = 0
	client, err := api.NewClient(config)
	if err != nil {
		panic(err)
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	for number := 0; ; number++ {
		began, result := time.Now(), "ok"
		if _, err := client.Logical().Write(fmt.Sprintf("%s/%d", os.Args[1], number), map[string]any{"a": 1}); err != nil {
			result = fmt.Sprintf("%q", err)
		}
		fmt.Println(number, time.Since(began).Milliseconds(), result)
		time.Sleep(50 * time.Millisecond)
	}
}
