<?php
// The cache of Laravel with tags and locks. Its sessions use the same store.

require '/usr/share/php/Illuminate/Cache/autoload.php';
require '/usr/share/php/Illuminate/Redis/autoload.php';

use Illuminate\Cache\{RedisStore, Repository};
use Illuminate\Redis\RedisManager;

function check(bool $holds, string $what): void
{
    $holds or throw new RuntimeException($what);
}

$store = new RedisStore(new RedisManager(null, 'phpredis', ['default' => ['url' => getenv('REDIS_URL')]]));
$cache = new Repository($store);
$cache->putMany(['a' => 'one', 'b' => 'two'], 60);
check($cache->many(['a', 'b']) === ['a' => 'one', 'b' => 'two'], 'many');
$cache->tags(['pages'])->put('c', 'three', 60);
$cache->tags(['pages'])->flush();
check($cache->tags(['pages'])->get('c') === null && !$cache->add('a', 'other', 60), 'tags');
$lock = $store->lock('import', 60);
check($lock->get() && !$store->lock('import', 60)->get() && $lock->release(), 'lock');
$cache->flush();
check($cache->get('a') === null, 'flush');
