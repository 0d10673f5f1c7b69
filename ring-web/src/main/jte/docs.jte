@import io.ringdaemon.web.page.DocsPage
@param DocsPage page
@template.layout(frame = page.frame(), content = @`
<script src="${page.frame().assets().href("search.js")}" type="module"></script>
<form id="manual-search" class="filter" role="search" hidden>
<label for="q">Search the manual</label>
<input id="q" name="q" type="search" placeholder="Words, a warning, or a code such as host_down" maxlength="1000" autocomplete="off" spellcheck="false">
<button>Search</button>
</form>
<div class="manual">
<%-- A style can't open a details element, so narrow screens get a folded copy of the menu. --%>
<details>
<summary>All pages of the manual</summary>
@template.docsMenu(page = page)
</details>
<article class="docs">
$unsafe{page.html()}
</article>
<section id="results" class="docs" hidden>
<h1>Search results</h1>
<p role="status"></p>
<ol></ol>
</section>
@template.docsMenu(page = page)
</div>
`)
