// Basic commands of go-redis.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	for _, protocol := range []int{2, 3} {
		options := must(redis.ParseURL(os.Getenv("REDIS_URL")))
		options.Protocol, options.ClientName, options.ReadTimeout = protocol, "check", time.Minute
		client := redis.NewClient(options)
		keys(ctx, client)
		transactions(ctx, client)
		waits(ctx, client)
		equal(must(client.Del(ctx, "near-a", "near-b", "near-c", "hash").Result()), "4")
	}
	cluster(ctx)
}

func cluster(ctx context.Context) {
	seed := must(redis.ParseURL(os.Getenv("REDIS_URL")))
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: []string{seed.Addr}, Username: seed.Username, Password: seed.Password,
		ReadOnly: true, ReadTimeout: time.Minute,
	})
	for _, key := range []string{"a", "b", "c"} {
		must(client.Set(ctx, key, key, 0).Result())
		equal(must(client.Get(ctx, key).Result()), key)
		equal(must(client.MasterForKey(ctx, key)).Options().Addr == seed.Addr, "false")
	}
}

func keys(ctx context.Context, client *redis.Client) {
	must(client.MSet(ctx, "near-a", 1, "near-b", 2, "near-c", 3).Result())
	equal(must(client.MGet(ctx, "near-c", "missing", "near-a").Result()), "[3 <nil> 1]")
	for range 20 {
		equal(must(client.Get(ctx, "near-a").Result()), "1")
	}
	var found []string
	scan := client.Scan(ctx, 0, "near-?", 0).Iterator()
	for scan.Next(ctx) {
		found = append(found, scan.Val())
	}
	slices.Sort(found)
	equal(must(found, scan.Err()), "[near-a near-b near-c]")
	must(client.HSet(ctx, "hash", "field", "value").Result())
	equal(must(client.HGetAll(ctx, "hash").Result()), "map[field:value]")
	script := redis.NewScript("return redis.call('incr', KEYS[1])")
	equal(must(script.Run(ctx, client, []string{"near-b"}).Result()), "3")
}

func transactions(ctx context.Context, client *redis.Client) {
	increment := func(pipeline redis.Pipeliner) error { return pipeline.Incr(ctx, "near-a").Err() }
	must(client.Pipelined(ctx, increment))
	for _, isChanged := range []bool{false, true} {
		err := client.Watch(ctx, func(transaction *redis.Tx) error {
			if isChanged {
				must(client.Incr(ctx, "near-a").Result())
			}
			_, err := transaction.TxPipelined(ctx, increment)
			return err
		}, "near-a")
		equal(errors.Is(err, redis.TxFailedErr), fmt.Sprint(isChanged))
	}
	equal(must(client.Get(ctx, "near-a").Result()), "4")
}

func waits(ctx context.Context, client *redis.Client) {
	must(client.RPush(ctx, "jobs", "first").Result())
	equal(must(client.BLPop(ctx, 30*time.Second, "jobs").Result()), "[jobs first]")
	subscriber := client.Subscribe(ctx, "news")
	equal(must(subscriber.Receive(ctx)), "subscribe: news")
	must(client.Publish(ctx, "news", "text").Result())
	equal(must(subscriber.ReceiveMessage(ctx)).Payload, "text")
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func equal(value any, expected string) {
	if fmt.Sprint(value) != expected {
		log.Panicf("got %v, expected %s", value, expected)
	}
}
