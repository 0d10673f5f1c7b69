@import io.ringdaemon.web.page.InstancePage
@param InstancePage page
@template.layout(frame = page.frame(), outcome = page.outcome(), content = @`
<div class="title"><h1><bdi>${page.row().name()}</bdi></h1><p>An instance of the ring <a href="${page.action()}"><bdi>${page.ring()}</bdi></a></p></div>
<section class="verdict ${page.row().style()}" data-key="verdict" aria-label="Health">
<p class="what"><span class="sign" aria-hidden="true">${page.level().sign()}</span> <bdi>${page.what()}</bdi></p>
@if(page.row().leader() || page.row().self() || !page.nodeHref().isEmpty())
<p>@if(page.row().leader())It is the leader. @endif@if(page.row().self())It runs on this node.@elseif(!page.nodeHref().isEmpty())<a href="${page.nodeHref()}">Open this ring on its node</a>@endif</p>
@endif
@if(!page.keys().isEmpty())<p><bdi>${page.keys()}</bdi></p>@endif
@if(page.mayChange())
<p class="act"><a class="button ${page.row().down() ? "danger" : ""}" href="${page.row().confirm()}">Forget…</a> <span>Removes it from the ring. The next page asks first.</span></p>
<form method="post" action="${page.row().href()}" class="act">
<input type="hidden" name="from" value="page">
<input type="hidden" name="on" value="${!page.row().readOnly()}">
<button name="readOnly" value="${page.row().id()}">${page.row().readOnly() ? "End read-only" : "Make read-only"}</button>
<span>A read-only instance gets no new tenants in shuffle shards. Its keys don't change.</span>
</form>
@if(page.row().leader())
<form method="post" action="${page.row().href()}" class="act">
<input type="hidden" name="from" value="page">
<button name="resign" value="${page.row().id()}">Step down</button>
<span>Another instance takes the lead. This one can lead again after a few seconds.</span>
</form>
@endif
@else
@template.signIn(frame = page.frame(), purpose = "forget or change it")
@endif
</section>
<dl class="facts" data-key="facts">
@for(var fact : page.facts())
<div><dt>${fact.name()}</dt><dd><bdi>${fact.value()}</bdi></dd></div>
@endfor
</dl>
<section aria-labelledby="events-title" data-key="events">
<h2 id="events-title">Recent events</h2>
@template.events(events = page.events())
</section>
<section aria-labelledby="ranges-title">
<h2 id="ranges-title">Key ranges (${page.share()} of all keys)</h2>
@if(page.ranges().isEmpty())
<p>It owns no tokens.</p>
@else
<p>While all instances are healthy, this one is the first owner of these ranges. Each range ends just before one of its tokens.</p>
<details id="ranges">
<summary>@if(page.allRanges() > page.ranges().size())The first ${page.ranges().size()} of @endif${page.allRanges()} ${page.allRanges() == 1 ? "range" : "ranges"}</summary>
<table>
<thead><tr><th scope="col" class="number">From</th><th scope="col" class="number">To</th><th scope="col" class="number">Token</th><th scope="col" class="number">Share of keys</th></tr></thead>
<tbody>
@for(var range : page.ranges())
<tr><th scope="row" class="number" data-label="From">${range.start()}</th><td data-label="To" class="number">${range.end()}</td><td data-label="Token" class="number">${range.token()}</td><td data-label="Share of keys" class="number">${range.share()}</td></tr>
@endfor
</tbody>
</table>
</details>
@endif
</section>
`)
